import { type HostId, type Said, say, type Settled } from '@drover/protocol'
import { asksForGpu } from '../actions/node-words.ts'
import type { SettleInput } from './settle-input.ts'

/**
 * Resolves the GPU vendor of each host with `gpu: auto`. A host that doesn't report its GPUs keeps the
 * previously approved value.
 */
export const settleGpus = (
  input: SettleInput,
  roles: Settled['roles'],
): { readonly gpus: NonNullable<Settled['gpus']>; readonly why: readonly Said[] } => {
  const found = (Object.keys(roles) as HostId[]).flatMap((id) => {
    const host = input.view.hosts[id]
    if (host === undefined || !asksForGpu(input.spec, roles[id] ?? 'agent', host.name)) return []
    const told = host.measured?.value.traits?.gpus
    const gpu = told === undefined ? input.previous?.gpus?.[id] : told[0]
    return [{ id, gpu, host: host.name, isTold: told !== undefined }]
  })
  return {
    gpus: Object.fromEntries(found.flatMap(({ id, gpu }) => (gpu === undefined ? [] : [[id, gpu]]))),
    why: found.map(({ host, gpu, isTold }) => {
      if (gpu !== undefined) return say('gpu.found', { host, gpu })
      return say(isTold ? 'gpu.none' : 'gpu.unknown', { host })
    }),
  }
}
