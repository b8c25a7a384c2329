import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt } from '@drover/test/contracts/step/step-case.ts'
import { readK3sEventLog } from '@drover/test/kit/fake-host/fake-host.ts'
import { ensureSimUnit, updateHostState } from '@drover/test/kit/fake-host/host-state.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { expect, it } from 'vitest'
import { advanceEncryptionKeyRotation } from './encryption-keys.ts'

const fresh = createPreparedHostFactory()
const REFUSED =
  'level=info msg="Event occurred" message="failed to update secret: webhook \\"a\\" denied it" reason=SecretsUpdateError'

it("a refused Secret fails the key rotation with k3s's error, and the next attempt restarts k3s and asks again", async () => {
  const root = await fresh('k3s.rotate')
  const starts = (): number => readK3sEventLog(root).filter((event) => event === 'start server').length
  const askedAtStart: number[] = []
  const stage = (): string => {
    if (!askedAtStart.includes(starts())) return 'rotate'
    return starts() === 1 ? 'reencrypt_active' : 'reencrypt_finished'
  }
  const host = withHostOverrides(fakeHostAt(root), {
    kube: {
      changeShared: async ({ body }) => {
        if (body !== undefined && askedAtStart.push(starts()) === 1)
          updateHostState(root, (state) => void ensureSimUnit(state, 'k3s').log.push(REFUSED))
        return { status: 200, body: JSON.stringify({ stage: stage(), hashmatch: true }) }
      },
    },
  })
  const context = { elapsed: () => 0, signal: AbortSignal.timeout(20_000), reportProgress: () => undefined }
  await expect(advanceEncryptionKeyRotation(host, context, 3)).rejects.toThrow(
    'k3s couldn\'t re-encrypt a Secret: webhook "a" denied it',
  )
  await advanceEncryptionKeyRotation(host, context, 3)
  expect(askedAtStart).toEqual([1, 2])
})
