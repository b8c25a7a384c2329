import { EMPTY_MANIFEST, k3sAddonName, parseManifestHeader } from '@drover/protocol'
import { latestManifestWarning } from '../../../core/kubernetes/addon-errors.ts'
import type { ManifestFile } from '../manifests.ts'
import { type ChartStatus, firstReason, type HelmErrorCache, readChartStatus } from './chart-status.ts'
import type { ClusterApi } from './cluster-api.ts'
import { notRemovedReason } from './removal.ts'
import { namedPodNotReadyReason, namedWorkloadNotReadyReason, type ObjectName } from './workloads.ts'

/** The file in which the built-in cert-manager add-on has its issuers. */
const ISSUERS_MANIFEST = 'cert-manager-issuers'

const ISSUERS = ['letsencrypt-staging', 'letsencrypt']

/** Returns why an issuer has no account at Let's Encrypt, or null if both have one. */
const issuersNotReadyReason = async (api: ClusterApi): Promise<string | null> => {
  const late = (await api.rows('/apis/cert-manager.io/v1/clusterissuers?includeObject=None')).find(
    (issuer) => ISSUERS.includes(issuer('Name')) && issuer('Ready') !== 'True',
  )
  return late === undefined
    ? null
    : `ClusterIssuer ${late('Name')}: ${late('Status') || "cert-manager hasn't registered it yet"}`
}

/** Whether k3s has applied a manifest, and why it isn't ready. `chart` is set for the file of a chart add-on. */
export type ManifestStatus = {
  readonly applied: boolean
  readonly why: string | null
  readonly chart?: ChartStatus
}

/** Splits a value such as `default/web-` into namespace and name. */
const objectNameOf = (target: string): ObjectName => {
  const at = target.indexOf('/')
  return { namespace: target.slice(0, at), name: target.slice(at + 1) }
}

/** A header names a workload by the prefix of its pods. */
const podsNotReadyReason = (api: ClusterApi, target: string): Promise<string | null> =>
  target.endsWith('-')
    ? namedWorkloadNotReadyReason(api, objectNameOf(target.slice(0, -1)))
    : namedPodNotReadyReason(api, objectNameOf(target))

/** True if the file holds the HelmChart that Drover has rendered for an add-on, and not a user's objects. */
export const isChartManifest = ({ text }: ManifestFile): boolean =>
  parseManifestHeader(text)?.pods.some((target) => target.endsWith('/')) === true

/** Returns the SHA-256 of the file that k3s has applied last under this name. */
export const readAppliedChecksum = async (api: ClusterApi, name: string): Promise<string | undefined> =>
  (await api.rows('/apis/k3s.cattle.io/v1/namespaces/kube-system/addons?includeObject=None')).find(
    (addon) => addon('Name') === k3sAddonName(name),
  )?.('Checksum')

const notAppliedReason = (api: ClusterApi, name: string): Promise<string | null> =>
  api
    .text(
      `/api/v1/namespaces/kube-system/events?fieldSelector=involvedObject.kind%3DAddon%2CinvolvedObject.name%3D${k3sAddonName(name)}`,
    )
    .then(latestManifestWarning)

export const readManifestStatus = async (
  api: ClusterApi,
  file: ManifestFile,
  helmErrors: HelmErrorCache = new Map(),
): Promise<ManifestStatus> => {
  const { name, text } = file
  if ((await readAppliedChecksum(api, name)) !== file.checksum)
    return { applied: false, why: await notAppliedReason(api, name) }
  if (text === EMPTY_MANIFEST) return { applied: true, why: await notRemovedReason(api, name) }
  const { charts, pods } = parseManifestHeader(text) ?? { charts: [], pods: [] }
  const statusOf = (target: string): Promise<ChartStatus> =>
    readChartStatus({ api, helmErrors }, objectNameOf(target))
  if (isChartManifest(file)) {
    const chart = await statusOf(`kube-system/${k3sAddonName(name)}`)
    return { applied: true, why: chart.why, chart }
  }
  const why =
    (await firstReason(charts, async (target) => (await statusOf(target)).why)) ??
    (await firstReason(pods, (target) => podsNotReadyReason(api, target))) ??
    (name === ISSUERS_MANIFEST ? await issuersNotReadyReason(api) : null)
  return { applied: true, why }
}
