import { expect, it } from 'vitest'
import { connectSource } from './backup-source.ts'

it("doesn't wait for a source once the restored coordinator has found a newer one", async () => {
  const source = { name: 'restored-from', url: '/mnt/nas' }
  const answers = new Map<string, unknown>([
    ['target.list', [{ ...source, checkedAt: null, error: null }]],
    ['recovery.read', { superseded: { urls: [] } }],
  ])
  const io = {
    now: () => 0,
    client: () => ({ call: async (route: string) => answers.get(route) }),
    sleep: () => Promise.reject(new Error('it waits')),
  }
  const session = { progress: { stage: () => undefined } }
  await expect(connectSource(session, io, source)).rejects.toThrow(
    'another coordinator has taken the site over',
  )
})
