// A workload is what keeps a set of equal pods running: a Deployment, an operator's resource, or a bare pod.
import { k3sAddonName } from '@drover/protocol'
import { IGNORE_HEALTH_LABEL, isReportable, type ProblemSubject } from '@drover/protocol/health'
import * as z from 'zod'
import type { KubeTableRow } from '../kubernetes/table.ts'
import { ConditionsSchema, MetadataSchema, type WORKLOAD_KINDS } from '../kubernetes/workload.ts'

export type ObjectRef = ProblemSubject & { readonly apiVersion: string }

/** A kind that says how many pods it wants, and so can be down without having any. */
export type ScaledKind = (typeof WORKLOAD_KINDS)[number]

export const workloadsPathOf = (kind: ScaledKind) => `/apis/apps/v1/${kind.toLowerCase()}s` as const

const count = () => z.number().default(0)

export const ControlledMetadataSchema = z.lazy(() =>
  MetadataSchema.unwrap().extend({
    name: z.string().default(''),
    ownerReferences: z
      .array(
        z.object({
          apiVersion: z.string().default(''),
          kind: z.string(),
          name: z.string(),
          controller: z.boolean().default(false),
        }),
      )
      .default([]),
  }),
)
type Metadata = z.infer<typeof ControlledMetadataSchema>

export const ScaledWorkloadSchema = z.lazy(() =>
  z.object({
    metadata: ControlledMetadataSchema,
    spec: z.object({ replicas: z.number().default(1) }),
    status: z
      .object({
        readyReplicas: count(),
        numberReady: count(),
        desiredNumberScheduled: count(),
        conditions: ConditionsSchema,
      })
      .prefault({}),
  }),
)

export const podCountsOf = (
  kind: ScaledKind,
  { spec, status }: z.infer<typeof ScaledWorkloadSchema>,
): PodCounts =>
  kind === 'DaemonSet'
    ? { ready: status.numberReady, wanted: status.desiredNumberScheduled }
    : { ready: status.readyReplicas, wanted: spec.replicas }

export type PodCounts = { readonly ready: number; readonly wanted: number }

/** Up to half may be missing, as one of two is while its host is drained. */
export const lacksMostPods = ({ ready, wanted }: PodCounts): boolean => ready < wanted / 2

/** Reads a row of `kubectl get`. */
export const podCountsOfRow = (row: KubeTableRow): PodCounts => {
  const [ready, wanted = row('Desired')] = row('Ready').split('/')
  return { ready: Number(ready), wanted: Number(wanted) }
}

/** A static pod's Node doesn't count, because the user wrote the pod. */
export const controllerRefOf = ({
  namespace,
  ownerReferences,
}: Pick<Metadata, 'namespace' | 'ownerReferences'>): ObjectRef | undefined =>
  ownerReferences
    .filter(({ controller, kind }) => controller && kind !== 'Node')
    .map(({ apiVersion, kind, name }) => ({ apiVersion, kind, namespace, name }))
    .find(isReportable)

/** k3s makes a DaemonSet in its own namespace for each LoadBalancer Service, so labels name that owner. */
const serviceRefOf = ({ labels }: Metadata): ObjectRef | undefined => {
  const namespace = labels['svccontroller.k3s.cattle.io/svcnamespace'] ?? ''
  const name = labels['svccontroller.k3s.cattle.io/svcname'] ?? ''
  return [{ apiVersion: 'v1', kind: 'Service', namespace, name }].find(isReportable)
}

const addonOf = ({ annotations }: Metadata): string | undefined => {
  const owner = annotations['meta.helm.sh/release-name'] ?? annotations['objectset.rio.cattle.io/owner-name']
  const prefix = k3sAddonName('')
  return /^[\w.-]{1,200}$/.test(owner ?? '') && owner?.startsWith(prefix) === true
    ? owner.slice(prefix.length) || undefined
    : undefined
}

/** What is kept of a workload, or of one of its owners. */
export type Controller = {
  readonly uid: string
  /** It is labelled, scaled to zero, or being deleted. */
  readonly isExempt: boolean
  readonly parent?: ObjectRef | undefined
  readonly addon?: string | undefined
  /** Why its ReplicaSet can't create pods. */
  readonly refusal?: string | undefined
}

export const toController = (metadata: Metadata, replicas?: unknown): Controller => ({
  uid: metadata.uid,
  isExempt:
    metadata.labels[IGNORE_HEALTH_LABEL] === 'true' ||
    replicas === 0 ||
    metadata.deletionTimestamp !== undefined,
  parent: controllerRefOf(metadata) ?? serviceRefOf(metadata),
  addon: addonOf(metadata),
})

/** Reads an object of any kind. */
export const ControllerSchema = z.lazy(() =>
  z
    .object({
      metadata: ControlledMetadataSchema,
      spec: z.object({ replicas: z.unknown() }).partial().catch({}),
    })
    .transform(({ metadata, spec }) => toController(metadata, spec.replicas)),
)

export type Workload = ObjectRef &
  Pick<Controller, 'uid' | 'addon' | 'refusal'> & { readonly owner?: ProblemSubject | undefined }

/** Returns the fields that name a workload in a problem. */
export const identityOf = ({ kind, namespace, name, owner, addon }: Workload) => ({
  kind,
  namespace,
  name,
  ...(owner && { owner: { kind: owner.kind, namespace: owner.namespace, name: owner.name } }),
  ...(addon === undefined ? {} : { addon }),
})
