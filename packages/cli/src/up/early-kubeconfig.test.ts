import { expect, it, vi } from 'vitest'
import { CliError } from '../cli-error.ts'
import { createEarlyKubeconfig } from './early-kubeconfig.ts'

const KINDS = ['k3s.config', 'k3s.start', 'etcd.promote', 'k3s.start', 'etcd.promote', 'k3s.start']
const PLAN = { cluster: 'home', diffs: { spec: null }, phases: KINDS.map((kind) => ({ lines: [{ kind }] })) }

/** Returns how many kubeconfigs were requested after each step of the run. None can be issued. */
const follow = async (plan = PLAN, options = {}) => {
  const call = vi.fn<() => Promise<never>>(async () => Promise.reject(new CliError(1, 'no signer')))
  const { onProgress, result } = createEarlyKubeconfig({ client: () => ({ call }) }, plan, { options })
  const counts = []
  for (const last of KINDS.keys()) {
    onProgress({ orders: KINDS.map((kind, at) => ({ kind, state: at <= last ? 'done' : 'running' })) })
    expect(await result()).toBeNull()
    counts.push(call.mock.calls.length)
  }
  return counts
}

it('asks once, while the last server is still starting, and leaves a failure to a later attempt', async () => {
  expect(await follow()).toEqual([0, 0, 0, 0, 1, 1])
})

it('waits for a run that may change the address or the CA, and issues none beside the admin kubeconfig', async () => {
  expect(await follow({ ...PLAN, diffs: { spec: [] } })).not.toContain(1)
  expect(await follow(PLAN, { adminKubeconfig: true })).not.toContain(1)
})
