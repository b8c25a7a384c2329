import * as z from 'zod'
import { canonicalJson, tryParseJson } from '../base/json.ts'
import { textDigest } from '../text/text-digest.ts'
import { K3S_LAYOUT } from './paths.ts'

/** The folder from which each k3s server automatically applies manifests. */
export const MANIFESTS_DIR = `${K3S_LAYOUT.data}/server/manifests`

/**
 * Prefixes a manifest's name with `drover-` to avoid collisions, because k3s names each Addon after its file
 * name up to the first dot, regardless of folder.
 */
export const k3sAddonName = (name: string): string => `drover-${name}`

export const manifestPath = (name: string): string => `${MANIFESTS_DIR}/${k3sAddonName(name)}.yaml`

/** Extracts the manifest name from a file name, or returns null if the file isn't Drover's. */
export const manifestNameOf = (file: string): string | null =>
  /^drover-([a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?)\.yaml$/.exec(file)?.[1] ?? null

/** The maximum number of Helm charts and pods that a host checks to decide whether one manifest is ready. */
const MAX_WATCHED = { charts: 64, pods: 256 } as const

const resourceRef = z.string().max(320)

/**
 * The resources that a host checks to decide whether a manifest is ready: Helm charts by namespace and name,
 * and pods by namespace and name prefix.
 */
const WatchSchema = z.lazy(() =>
  z.strictObject({
    charts: z.array(resourceRef).max(MAX_WATCHED.charts),
    pods: z.array(resourceRef).max(MAX_WATCHED.pods),
  }),
)
export type ManifestReadinessChecks = Readonly<z.infer<typeof WatchSchema>>

const HeaderSchema = z.lazy(() => WatchSchema.unwrap().extend({ sha256: z.string() }))

const HEADER_PREFIX = '# drover '
const NOTE = '# Drover wrote this file, and writes it again. Change the spec of the cluster instead.\n'

const digestOf = ({ charts, pods }: ManifestReadinessChecks, rest: string): string =>
  textDigest(`${canonicalJson({ charts: [...charts], pods: [...pods] })}\n${rest}`)

/**
 * Renders a manifest file. Its first line lists the resources to check for readiness, and holds a digest for
 * detecting edits.
 */
export const renderManifest = (watch: ManifestReadinessChecks, body: string): string => {
  const rest = `${NOTE}${body}`
  const watched = {
    charts: watch.charts.slice(0, MAX_WATCHED.charts),
    pods: watch.pods.slice(0, MAX_WATCHED.pods),
  }
  const head = { ...watched, sha256: digestOf(watched, rest) }
  return `${HEADER_PREFIX}${canonicalJson(head)}\n${rest}`
}

/**
 * Reads the resources to check for readiness from a manifest's first line. Returns null if the file was
 * edited.
 */
export const parseManifestHeader = (text: string): ManifestReadinessChecks | null => {
  const end = text.indexOf('\n')
  if (!text.startsWith(HEADER_PREFIX) || end === -1) return null
  const head = HeaderSchema.safeParse(tryParseJson(text.slice(HEADER_PREFIX.length, end)))
  if (!head.success || head.data.sha256 !== digestOf(head.data, text.slice(end + 1))) return null
  return { charts: head.data.charts, pods: head.data.pods }
}

/**
 * The content written over a manifest that is no longer wanted. k3s deletes resources that disappear from a
 * file, but does nothing if the file itself is deleted.
 */
export const EMPTY_MANIFEST = renderManifest(
  { charts: [], pods: [] },
  '# Nothing is left here, so that k3s deletes what it made of this file.\n',
)
