// What a namespace needs from outside: the objects that its Helm releases own, those that its own objects
// refer to, and the bindings, webhooks and API services that refer to it.
import { formatNameList } from '@drover/protocol'
import * as z from 'zod'
import { truncateText } from '../text.ts'
import { type ApiObject, type Fields, partOf, type SavedObject } from './saved-object.ts'

export const CRDS = 'customresourcedefinitions.apiextensions.k8s.io'
export const CLUSTER_ROLES = 'clusterroles.rbac.authorization.k8s.io'
export const CLUSTER_ROLE_BINDINGS = 'clusterrolebindings.rbac.authorization.k8s.io'

/** These send the API's requests to a Service. */
export const API_EXTENSIONS: readonly string[] = [
  'mutatingwebhookconfigurations.admissionregistration.k8s.io',
  'validatingwebhookconfigurations.admissionregistration.k8s.io',
  'apiservices.apiregistration.k8s.io',
]

/** A chart may have these in another namespace, such as for its leader's Lease in `kube-system`. */
export const NAMESPACED_RIGHTS: readonly string[] = [
  'roles.rbac.authorization.k8s.io',
  'rolebindings.rbac.authorization.k8s.io',
]

const SubjectsSchema = z
  .array(z.object({ kind: z.string(), name: z.string(), namespace: z.string().optional() }))
  .catch([])
const WebhooksSchema = z.array(z.looseObject({})).catch([])

/** True if an object outside the namespace is there for it, whether or not anything refers to the object. */
export const servesNamespace = ({ resource, object }: SavedObject, namespace: string): boolean => {
  if (object.metadata.annotations['meta.helm.sh/release-namespace'] === namespace) return true
  if (resource.name === CLUSTER_ROLE_BINDINGS)
    return SubjectsSchema.parse(object['subjects']).some((subject) => subject.namespace === namespace)
  const clients = WebhooksSchema.parse(object['webhooks']).map((webhook) => partOf(webhook, 'clientConfig'))
  return (
    API_EXTENSIONS.includes(resource.name) &&
    [partOf(object, 'spec'), ...clients].some(
      (client) => partOf(client, 'service')['namespace'] === namespace,
    )
  )
}

/** A provisioner's volume, or one that isn't retained, has lost its data with its PersistentVolume. */
export const isHandMadeVolume = (volume: ApiObject): boolean =>
  partOf(volume, 'spec')['persistentVolumeReclaimPolicy'] === 'Retain' &&
  !('pv.kubernetes.io/provisioned-by' in volume.metadata.annotations)

export type Reference = { readonly resource: string; readonly name: string }

/** Custom resources use the same names for these fields as Kubernetes's own. */
const REFERRING_FIELDS = new Map([
  ['priorityClassName', 'priorityclasses.scheduling.k8s.io'],
  ['runtimeClassName', 'runtimeclasses.node.k8s.io'],
  ['storageClassName', 'storageclasses.storage.k8s.io'],
  ['ingressClassName', 'ingressclasses.networking.k8s.io'],
  ['gatewayClassName', 'gatewayclasses.gateway.networking.k8s.io'],
  ['volumeName', 'persistentvolumes'],
])

/** Returns the cluster-wide objects that an object names. */
export const referencesOf = (object: ApiObject): readonly Reference[] => {
  const { kind, name } = partOf(object, 'roleRef')
  return kind === 'ClusterRole'
    ? [{ resource: CLUSTER_ROLES, name: String(name) }]
    : referencesIn(object['spec'])
}

const referencesIn = (value: unknown): readonly Reference[] => {
  if (typeof value !== 'object' || value === null) return []
  return Object.entries(value as Fields).flatMap(([field, name]) => {
    const resource = REFERRING_FIELDS.get(field)
    return resource !== undefined && typeof name === 'string' && name !== ''
      ? { resource, name }
      : referencesIn(name)
  })
}

const MAX_RIGHTS_CHARS = 600

const NamesSchema = z.array(z.string()).default([])
const RulesSchema = z
  .array(z.object({ verbs: NamesSchema, resources: NamesSchema, nonResourceURLs: NamesSchema }))
  .catch([])

/** Says what a binding grants, or a role. `role` is the binding's role, as it will be after the restore. */
export const describeRights = (
  { resource, object }: SavedObject,
  role: ApiObject | null,
): string | undefined => {
  if (!resource.name.endsWith('.rbac.authorization.k8s.io')) return undefined
  if (!('roleRef' in object)) return `allows ${describeRules(object)}`
  const subjects = SubjectsSchema.parse(object['subjects']).map(
    ({ kind, name, namespace }) => `${kind} ${namespace === undefined ? '' : `${namespace}/`}${name}`,
  )
  const { kind, name } = partOf(object, 'roleRef')
  const rules = role === null ? "doesn't exist" : `allows ${describeRules(role)}`
  return `gives ${formatNameList(subjects, 20)} the ${String(kind)} ${String(name)}, which ${rules}`
}

/** The rules with the same verbs are merged, and those that allow more than reading come first. */
const describeRules = (role: ApiObject): string => {
  const byVerbs = Map.groupBy(RulesSchema.parse(role['rules']), ({ verbs }) => verbs.toSorted().join(', '))
  const onlyReads = (verbs: string): number => Number(/^(?:(?:get|list|watch)(?:, |$))+$/.test(verbs))
  const phrases = [...byVerbs]
    .toSorted(([a], [b]) => onlyReads(a) - onlyReads(b))
    .map(([verbs, rules]) => {
      const targets = rules.flatMap(({ resources, nonResourceURLs }) => [...resources, ...nonResourceURLs])
      return `${verbs} on ${[...new Set(targets)].join(', ')}`
    })
  return truncateText(phrases.join('; ') || 'nothing', MAX_RIGHTS_CHARS)
}
