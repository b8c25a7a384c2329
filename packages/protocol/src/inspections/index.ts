// An inspection is a read-only question that the coordinator asks a server about its cluster.
import * as z from 'zod'
import { RaftPositionSchema } from '../base/raft-position.ts'
import { CRD_USE, DEPRECATED_REQUESTS, HELM_OBJECTS } from './api-use.ts'
import { DISPLACED_PODS } from './displaced-pods.ts'
import { HOST_LOSS } from './host-loss.ts'
import { RUNNING_JOBS } from './jobs.ts'
import { LAST_BOOT } from './last-boot.ts'
import { LONGHORN_RISKS } from './longhorn.ts'
import { NAMESPACE } from './namespace.ts'
import { NODE_LABELS } from './node-labels.ts'
import { LISTENERS, SERVED_PORTS } from './ports.ts'
import { TRAEFIK_VALUES } from './traefik-values.ts'
import {
  ALL_WORKLOADS,
  INTERRUPTIONS,
  LATE_WORKLOADS,
  NODE_WORKLOADS,
  RESTORED_WORKLOADS,
} from './workloads.ts'
import {
  CLAIM_HOLDERS,
  CLAIM_MANIFEST,
  CLAIM_PODS,
  CLAIM_USERS,
  CLAIMS,
  OTHER_FILES,
  UNREADY_WORKLOADS,
  VOLUME_FOLDERS,
  VOLUME_ROOM,
  VOLUME_SIZE,
} from './volumes.ts'

/** The params and the report of each topic. Released topics never change, and numbers are integers. */
export const INSPECTIONS = {
  'crd-use': CRD_USE,
  'deprecated-requests': DEPRECATED_REQUESTS,
  'helm-objects': HELM_OBJECTS,
  'traefik-values': TRAEFIK_VALUES,
  interruptions: INTERRUPTIONS,
  'host-loss': HOST_LOSS,
  'running-jobs': RUNNING_JOBS,
  'displaced-pods': DISPLACED_PODS,
  'last-boot': LAST_BOOT,
  listeners: LISTENERS,
  'served-ports': SERVED_PORTS,
  'longhorn-risks': LONGHORN_RISKS,
  workloads: ALL_WORKLOADS,
  'node-labels': NODE_LABELS,
  'node-workloads': NODE_WORKLOADS,
  'late-workloads': LATE_WORKLOADS,
  'restored-workloads': RESTORED_WORKLOADS,
  /** The end of the server's etcd log, read from its disk. Null if it has none. */
  'etcd-log': { params: z.strictObject({}), report: RaftPositionSchema.nullable() },
  namespace: NAMESPACE,
  claims: CLAIMS,
  'claim-pods': CLAIM_PODS,
  'claim-manifest': CLAIM_MANIFEST,
  'claim-users': CLAIM_USERS,
  'claim-holders': CLAIM_HOLDERS,
  'other-files': OTHER_FILES,
  'unready-workloads': UNREADY_WORKLOADS,
  'volume-folders': VOLUME_FOLDERS,
  'volume-room': VOLUME_ROOM,
  'volume-size': VOLUME_SIZE,
} as const

export type InspectionTopic = keyof typeof INSPECTIONS
export type InspectionParams<T extends InspectionTopic> = z.infer<(typeof INSPECTIONS)[T]['params']>
export type InspectionReport<T extends InspectionTopic> = z.infer<(typeof INSPECTIONS)[T]['report']>

export { MAX_API_NAME_LENGTH, MAX_API_USES, MAX_UNREAD_RELEASES } from './api-use.ts'

/** A report must fit into one control message, so each topic limits its lists. */
export const MAX_REPORT_BYTES = 60_000

export { findDroppedValues, type ValueMove } from './traefik-values.ts'
export { DISTRESS_KINDS } from './last-boot.ts'
export { LOSS_OUTCOMES, type LossOutcome } from './host-loss.ts'
export type { ClaimUse, HostTie, ManifestObject, OtherFiles } from './volumes.ts'
export type { Listener, Port } from './ports.ts'
export type { RunningJob } from './jobs.ts'
export type { Interruption, LateWorkloads, NodeWorkloads, RestoredWorkloads } from './workloads.ts'
