import { nameOfProblem } from '@drover/protocol/health'
import {
  type Controller,
  ControllerSchema,
  type ObjectRef,
  type Workload,
} from '../../core/applications/workloads.ts'
import { findObjectPath } from '../../host/read/custom-owner.ts'
import { ApiUnavailableError } from '../../host/kube.ts'
import type { K3sContext } from '../check.ts'
import type { KubeApi } from '../kube-api.ts'
import type { PodGroups } from './pod-cache.ts'

const CACHE_MS = 120_000
/** Owner references can form a cycle. */
const MAX_OWNERS = 6
const BUILT_IN: Readonly<Record<string, string>> = { v1: '/api/v1', 'apps/v1': '/apis/apps/v1' }

/** An owner whose API doesn't answer, as when its operator is down, mustn't hide its pods. */
export const UNREAD: Controller = { uid: '', isExempt: false }

const readController = async (api: KubeApi, ref: ObjectRef): Promise<Controller | null> => {
  const base = BUILT_IN[ref.apiVersion]
  const path =
    base === undefined
      ? await findObjectPath({ object: api.get }, ref.apiVersion, ref)
      : `${base}/namespaces/${ref.namespace}/${ref.kind.toLowerCase()}s/${ref.name}`
  return path === null ? UNREAD : api.get(path, ControllerSchema)
}

/** Finds a workload's top owner. Null if the workload is gone, or if it or one of its owners is exempt. */
type WorkloadReader = (context: K3sContext, ref: ObjectRef, known?: Controller) => Promise<Workload | null>

/** What the rules for workloads share in one round. */
export type Round = {
  readonly context: K3sContext
  readonly groups: PodGroups
  readonly read: WorkloadReader
}

export const createWorkloadReader = (): WorkloadReader => {
  const cache = new Map<string, { readonly at: number; readonly controller: Controller | null }>()
  const read = async ({ api, now }: K3sContext, ref: ObjectRef): Promise<Controller | null> => {
    // The entries are in the order of their age.
    for (const [old, { at }] of cache) {
      if (now - at < CACHE_MS) break
      cache.delete(old)
    }
    const key = `${ref.apiVersion} ${nameOfProblem(ref)}`
    const cached = cache.get(key)
    if (cached !== undefined) return cached.controller
    const controller = await readController(api, ref).catch((error: unknown) => {
      if (error instanceof ApiUnavailableError) return UNREAD
      throw error
    })
    cache.set(key, { at: now, controller })
    return controller
  }
  return async (context, ref, known) => {
    const own = known ?? (await read(context, ref))
    if (own === null || own.isExempt) return null
    let workload: Workload = { ...ref, uid: own.uid, addon: own.addon, refusal: own.refusal }
    let { parent } = own
    for (let depth = 0; parent !== undefined && depth < MAX_OWNERS; depth += 1) {
      const next = await read(context, parent)
      if (next === null) break
      if (next.isExempt) return null
      workload = { ...workload, owner: parent, addon: workload.addon ?? next.addon }
      parent = next.parent
    }
    return workload
  }
}
