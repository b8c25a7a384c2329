import type * as z from 'zod'
import type { RequestId, Time } from '../base/ids.ts'
import {
  deleteClusterRequest,
  deleteSnapshotRequest,
  drainRequest,
  kubeconfigRequest,
  osUpdateRequest,
  rebootRequest,
  recoverRequest,
  restoreRequest,
  restoreVolumesRequest,
  rotateRequest,
  shutdownRequest,
  snapshotRequest,
  uncordonRequest,
} from './definitions.ts'

/** The catalogue of one-off operations that a user can request. */
export const REQUESTS = {
  kubeconfig: kubeconfigRequest,
  'delete-cluster': deleteClusterRequest,
  snapshot: snapshotRequest,
  'delete-snapshot': deleteSnapshotRequest,
  reboot: rebootRequest,
  shutdown: shutdownRequest,
  drain: drainRequest,
  uncordon: uncordonRequest,
  'os-update': osUpdateRequest,
  restore: restoreRequest,
  rotate: rotateRequest,
  'restore-volumes': restoreVolumesRequest,
  recover: recoverRequest,
} as const

export type RequestKind = keyof typeof REQUESTS
export type RequestParams<K extends RequestKind> = z.infer<(typeof REQUESTS)[K]['params']>

export type RequestOfKind<K extends RequestKind> = {
  readonly id: RequestId
  readonly kind: K
  readonly params: RequestParams<K>
  readonly askedBy: string
  readonly askedAt: Time
  readonly state: 'open' | 'done' | 'refused' | 'withdrawn'
}
/**
 * A one-time operation that a user asked for, such as a restore. The planner decides its next step on every
 * pass until it is done, so no list of steps is stored with it.
 */
export type Request = { readonly [K in RequestKind]: RequestOfKind<K> }[RequestKind]
