import * as z from 'zod'
import { canonicalJson } from '../json.ts'
import { textDigest } from '../text/text-digest.ts'
import { K3S } from './paths.ts'

/** The folder from which each server applies whatever lies there. */
export const MANIFESTS = `${K3S.data}/server/manifests`

/**
 * k3s names what it makes of a file after all before the first dot, wherever the file lies: Drover's have a
 * beginning of their own.
 */
export const addonName = (name: string): string => `drover-${name}`

/** The file of a name on a server. */
export const manifestPath = (name: string): string => `${MANIFESTS}/${addonName(name)}.yaml`

/** The name of a file in the folder; null where it isn't Drover's. */
export const manifestNameOf = (file: string): string | null =>
  /^drover-([a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?)\.yaml$/.exec(file)?.[1] ?? null

/** How many charts and pods a host watches for one file. */
const MAX_WATCHED = { charts: 64, pods: 256 } as const

const place = z.string().max(320)

/**
 * What a host looks at to tell whether a file has done its work: Helm charts by namespace and name, pods by
 * namespace and the beginning of their names.
 */
const WatchSchema = z.lazy(() =>
  z.strictObject({
    charts: z.array(place).max(MAX_WATCHED.charts),
    pods: z.array(place).max(MAX_WATCHED.pods),
  }),
)
/** See {@link WatchSchema}. */
export type ManifestWatch = Readonly<z.infer<typeof WatchSchema>>

const HeadSchema = z.lazy(() => WatchSchema.unwrap().extend({ sha256: z.string() }))

const MARK = '# drover '
const NOTE = '# Drover wrote this file, and writes it again. Change the spec of the cluster instead.\n'

const digestOf = ({ charts, pods }: ManifestWatch, rest: string): string =>
  textDigest(`${canonicalJson({ charts: [...charts], pods: [...pods] })}\n${rest}`)

/** A file with what is to be looked at in its first line, beside the digest by which a change is noticed. */
export const writeManifest = (watch: ManifestWatch, body: string): string => {
  const rest = `${NOTE}${body}`
  const watched = {
    charts: watch.charts.slice(0, MAX_WATCHED.charts),
    pods: watch.pods.slice(0, MAX_WATCHED.pods),
  }
  const head = { ...watched, sha256: digestOf(watched, rest) }
  return `${MARK}${canonicalJson(head)}\n${rest}`
}

const parsed = (text: string): unknown => {
  try {
    return JSON.parse(text)
  } catch {
    return null
  }
}

/** What a file says is to be looked at; null where somebody has changed it. */
export const readManifest = (text: string): ManifestWatch | null => {
  const end = text.indexOf('\n')
  if (!text.startsWith(MARK) || end === -1) return null
  const head = HeadSchema.safeParse(parsed(text.slice(MARK.length, end)))
  if (!head.success || head.data.sha256 !== digestOf(head.data, text.slice(end + 1))) return null
  return { charts: head.data.charts, pods: head.data.pods }
}

/**
 * What takes the place of a file that is no longer wanted: k3s deletes what a file has made when it no longer
 * finds it there, and does nothing when the file itself is gone.
 */
export const EMPTY_MANIFEST = writeManifest(
  { charts: [], pods: [] },
  '# Nothing is left here, so that k3s deletes what it made of this file.\n',
)
