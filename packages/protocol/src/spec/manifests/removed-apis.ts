// The APIs that Kubernetes no longer serves: up to v1.27 from its migration guide, and up to v1.37 from the
// differences between the releases' OpenAPI documents.
import { parseK3sVersion } from '../../k3s/version.ts'

export type ApiObject = { readonly apiVersion: string; readonly kind: string; readonly name: string }

/**
 * `kinds` are separated by spaces, and `*` is any. A successor without a slash is a version of the same
 * group.
 */
type Removal = readonly [minor: number, apiVersion: string, kinds: string, successor: string | null]

const ADMISSION_POLICIES = 'ValidatingAdmissionPolicy ValidatingAdmissionPolicyBinding'
const DEVICES = 'DeviceClass ResourceClaim ResourceClaimTemplate ResourceSlice'

/** The first row that matches counts. */
const REMOVALS: readonly Removal[] = [
  [16, 'apps/v1beta1', '*', 'v1'],
  [16, 'apps/v1beta2', '*', 'v1'],
  [16, 'extensions/v1beta1', 'DaemonSet Deployment ReplicaSet', 'apps/v1'],
  [16, 'extensions/v1beta1', 'NetworkPolicy', 'networking.k8s.io/v1'],
  [16, 'extensions/v1beta1', 'PodSecurityPolicy', null],
  [
    22,
    'admissionregistration.k8s.io/v1beta1',
    'MutatingWebhookConfiguration ValidatingWebhookConfiguration',
    'v1',
  ],
  [22, 'apiextensions.k8s.io/v1beta1', '*', 'v1'],
  [22, 'apiregistration.k8s.io/v1beta1', '*', 'v1'],
  [22, 'certificates.k8s.io/v1beta1', 'CertificateSigningRequest', 'v1'],
  [22, 'coordination.k8s.io/v1beta1', 'Lease', 'v1'],
  [22, 'extensions/v1beta1', 'Ingress', 'networking.k8s.io/v1'],
  [22, 'networking.k8s.io/v1beta1', 'Ingress IngressClass', 'v1'],
  [22, 'rbac.authorization.k8s.io/v1beta1', '*', 'v1'],
  [22, 'scheduling.k8s.io/v1beta1', 'PriorityClass', 'v1'],
  [22, 'storage.k8s.io/v1beta1', 'CSIDriver CSINode StorageClass VolumeAttachment', 'v1'],
  [25, 'autoscaling/v2beta1', '*', 'v2'],
  [25, 'batch/v1beta1', '*', 'v1'],
  [25, 'discovery.k8s.io/v1beta1', '*', 'v1'],
  [25, 'node.k8s.io/v1beta1', '*', 'v1'],
  [25, 'policy/v1beta1', 'PodDisruptionBudget', 'v1'],
  [25, 'policy/v1beta1', 'PodSecurityPolicy', null],
  [26, 'autoscaling/v2beta2', '*', 'v2'],
  [26, 'flowcontrol.apiserver.k8s.io/v1beta1', '*', 'v1beta2'],
  [27, 'storage.k8s.io/v1beta1', 'CSIStorageCapacity', 'v1'],
  [29, 'flowcontrol.apiserver.k8s.io/v1beta2', '*', 'v1beta3'],
  [29, 'networking.k8s.io/v1alpha1', 'ClusterCIDR', null],
  [31, 'networking.k8s.io/v1alpha1', 'IPAddress ServiceCIDR', 'v1beta1'],
  [31, 'resource.k8s.io/v1alpha2', DEVICES, 'v1alpha3'],
  [31, 'resource.k8s.io/v1alpha2', '*', null],
  [32, 'admissionregistration.k8s.io/v1alpha1', ADMISSION_POLICIES, 'v1'],
  [32, 'authentication.k8s.io/v1alpha1', 'SelfSubjectReview', 'v1'],
  [32, 'coordination.k8s.io/v1alpha1', 'LeaseCandidate', 'v1alpha2'],
  [32, 'flowcontrol.apiserver.k8s.io/v1beta3', '*', 'v1'],
  [32, 'resource.k8s.io/v1alpha3', 'PodSchedulingContext', null],
  [33, 'authentication.k8s.io/v1beta1', 'SelfSubjectReview', 'v1'],
  [34, 'admissionregistration.k8s.io/v1beta1', ADMISSION_POLICIES, 'v1'],
  [34, 'resource.k8s.io/v1alpha3', DEVICES, 'v1'],
  [35, 'certificates.k8s.io/v1alpha1', 'PodCertificateRequest', 'v1beta1'],
  [35, 'storage.k8s.io/v1alpha1', 'VolumeAttributesClass', 'v1'],
  [35, 'storagemigration.k8s.io/v1alpha1', '*', 'v1beta1'],
  [36, 'scheduling.k8s.io/v1alpha1', 'Workload', 'v1alpha2'],
  [37, 'certificates.k8s.io/v1alpha1', 'ClusterTrustBundle', 'v1beta1'],
  [37, 'networking.k8s.io/v1beta1', 'IPAddress ServiceCIDR', 'v1'],
  [37, 'scheduling.k8s.io/v1alpha2', '*', 'v1beta1'],
  [37, 'storage.k8s.io/v1beta1', 'VolumeAttributesClass', 'v1'],
]

/** The API versions from which some release has removed a kind. */
export const OUTDATED_API_VERSIONS: readonly string[] = [...new Set(REMOVALS.map(([, version]) => version))]

/** Lists the APIs that a k3s version no longer serves. `kinds` is empty if the entire API version was removed. */
export const apisRemovedBy = (k3sVersion: string): { apiVersion: string; kinds: string[] }[] =>
  REMOVALS.filter(([minor]) => minor <= parseK3sVersion(k3sVersion)[1]).map(([, apiVersion, kinds]) => ({
    apiVersion,
    kinds: kinds === '*' ? [] : kinds.split(' '),
  }))

/** Returns the name of a kind in URLs and metrics. */
const resourceOf = (kind: string): string => `${kind.toLowerCase().replace(/s$/, 'se').replace(/y$/, 'ie')}s`

export type RemovedApi = {
  /** The minor version that removed it, such as `v1.32`. */
  readonly since: string
  /** Names the API version to use instead, or says that there is none. */
  readonly instead: string
}

/** Returns when an API was removed, or null if this k3s version may serve it. `kind` may be a resource name. */
export const findRemovedApi = (apiVersion: string, kind: string, k3sVersion: string): RemovedApi | null => {
  const row = REMOVALS.find(
    ([, version, kinds]) =>
      version === apiVersion &&
      (kinds === '*' || kinds.split(' ').some((one) => one === kind || resourceOf(one) === kind)),
  )
  if (row === undefined || row[0] > parseK3sVersion(k3sVersion)[1]) return null
  const since = `v1.${String(row[0])}`
  const next = row[3]
  if (next === null) return { since, instead: 'it has no successor' }
  const successor = next.includes('/') ? next : apiVersion.replace(/[^/]+$/, next)
  return { instead: `use ${successor}`, ...findRemovedApi(successor, kind, k3sVersion), since }
}

/** The objects of one removed API version that have the same successor. */
type RemovedObjects = RemovedApi & { readonly apiVersion: string; readonly objects: string }

const MAX_NAMES = 5

/** Groups the objects that a k3s version doesn't serve, and names the first few of each group. */
export const findRemovedObjects = (
  all: readonly ApiObject[],
  k3sVersion: string,
): readonly RemovedObjects[] => {
  const found = all.flatMap(({ apiVersion, kind, name }) => {
    const removed = findRemovedApi(apiVersion, kind, k3sVersion)
    return removed === null ? [] : [{ api: { ...removed, apiVersion }, name: `${kind} ${name}` }]
  })
  return [...Map.groupBy(found, ({ api }) => JSON.stringify(api)).values()].flatMap((group) => {
    const names = group.slice(0, MAX_NAMES).map(({ name }) => name)
    const more = group.length > MAX_NAMES ? ` and ${String(group.length - MAX_NAMES)} more` : ''
    return group.slice(0, 1).map(({ api }) => ({ ...api, objects: `${names.join(', ')}${more}` }))
  })
}
