import { createMessage, type HostId, type Message, type ResolvedConfig } from '@drover/protocol'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { gpuLabelOf } from '../desired-state/node-labels.ts'

/**
 * Resolves the GPU vendor of each host with `gpu: auto`. A host that doesn't report its GPUs keeps the
 * previously approved value.
 */
export const resolveGpus = (
  input: ResolveInput,
  roles: ResolvedConfig['roles'],
): { readonly gpus: NonNullable<ResolvedConfig['gpus']>; readonly why: readonly Message[] } => {
  const found = (Object.keys(roles) as HostId[]).flatMap((id) => {
    const host = input.view.hosts[id]
    if (host === undefined || gpuLabelOf(input.spec, roles[id] ?? 'agent', host.name) !== 'auto') return []
    const reported = host.measured?.value.traits?.gpus
    const gpu = reported === undefined ? input.previous?.gpus?.[id] : reported[0]
    return [{ id, gpu, host: host.name, isReported: reported !== undefined }]
  })
  return {
    gpus: Object.fromEntries(found.flatMap(({ id, gpu }) => (gpu === undefined ? [] : [[id, gpu]]))),
    why: found.map(({ host, gpu, isReported }) => {
      if (gpu !== undefined) return createMessage('gpu.found', { host, gpu })
      return createMessage(isReported ? 'gpu.none' : 'gpu.unknown', { host })
    }),
  }
}
