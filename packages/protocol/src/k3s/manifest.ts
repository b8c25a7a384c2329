import * as z from 'zod'
import { canonicalJson } from '../json.ts'
import { textDigest } from '../text/text-digest.ts'
import { K3S } from './paths.ts'

/** The folder from which each k3s server automatically applies manifests. */
export const MANIFESTS = `${K3S.data}/server/manifests`

/**
 * k3s names an Addon after the file name up to the first dot, regardless of folder. The prefix keeps Drover's
 * names from colliding with others.
 */
export const addonName = (name: string): string => `drover-${name}`

export const manifestPath = (name: string): string => `${MANIFESTS}/${addonName(name)}.yaml`

/** Extracts the manifest name from a file name, or returns null if the file isn't Drover's. */
export const manifestNameOf = (file: string): string | null =>
  /^drover-([a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?)\.yaml$/.exec(file)?.[1] ?? null

/** How many charts and pods a host watches for one file. */
const MAX_WATCHED = { charts: 64, pods: 256 } as const

const place = z.string().max(320)

/**
 * The resources that a host checks to decide whether a manifest is ready: Helm charts by namespace and name,
 * and pods by namespace and name prefix.
 */
const WatchSchema = z.lazy(() =>
  z.strictObject({
    charts: z.array(place).max(MAX_WATCHED.charts),
    pods: z.array(place).max(MAX_WATCHED.pods),
  }),
)
export type ManifestWatch = Readonly<z.infer<typeof WatchSchema>>

const HeadSchema = z.lazy(() => WatchSchema.unwrap().extend({ sha256: z.string() }))

const MARK = '# drover '
const NOTE = '# Drover wrote this file, and writes it again. Change the spec of the cluster instead.\n'

const digestOf = ({ charts, pods }: ManifestWatch, rest: string): string =>
  textDigest(`${canonicalJson({ charts: [...charts], pods: [...pods] })}\n${rest}`)

/**
 * Renders a manifest file whose first line lists the resources to watch, along with a digest for detecting
 * edits.
 */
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

/** Returns the resources to watch from a manifest's first line, or null if the file was edited. */
export const readManifest = (text: string): ManifestWatch | null => {
  const end = text.indexOf('\n')
  if (!text.startsWith(MARK) || end === -1) return null
  const head = HeadSchema.safeParse(parsed(text.slice(MARK.length, end)))
  if (!head.success || head.data.sha256 !== digestOf(head.data, text.slice(end + 1))) return null
  return { charts: head.data.charts, pods: head.data.pods }
}

/**
 * Replaces a manifest that is no longer wanted. k3s deletes resources that disappear from a file, but does
 * nothing if the file itself is deleted.
 */
export const EMPTY_MANIFEST = writeManifest(
  { charts: [], pods: [] },
  '# Nothing is left here, so that k3s deletes what it made of this file.\n',
)
