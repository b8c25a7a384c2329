import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { buildAuthenticatedHello } from '@drover/test/kit/wire/greeting.ts'
import { createTestHost, type TestHost } from '@drover/test/kit/wire/identity.ts'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { readSetting } from '../../store/settings.ts'
import { runPromoteCommand } from './promote.ts'
import { applyChanges } from '../../fleet/state/apply-changes.ts'

const fixture = {} as { coordinator: TestCoordinator; host: TestHost }

beforeEach(async () => {
  fixture.coordinator = await startTestCoordinator()
  fixture.host = createTestHost({ hostname: 'one' })
  await resume(fixture.host)
})
afterEach(() => fixture.coordinator.remove())

const resume = (host: TestHost) =>
  fixture.coordinator.decide.resume({
    ...buildAuthenticatedHello(host),
    claimed: { nodeId: host.nodeId, serial: 2, at: 5 } as never,
  })
const connect = async (maxEpochSeen: number): Promise<void> => {
  const { hub, events, context } = fixture.coordinator
  events.onOpen?.(hub.connect(fixture.host.nodeId, { maxEpochSeen }))
  await context.withLock(() => Promise.resolve())
}
const status = async (): Promise<unknown> =>
  (await callApi(fixture.coordinator, 'GET /api/v1/health', {})).json['status']
const stored = (key: string): Promise<number | null> => readSetting(fixture.coordinator.context.db, key)
const errors = (): string[] =>
  fixture.coordinator.lines.filter((line) => line.level === 'error').map((line) => line.sentence)
const promoteHere = (): Promise<string> =>
  runPromoteCommand({ dataDir: fixture.coordinator.context.dataDir, now: 0 })

describe('a coordinator running on an older database', () => {
  it("a coordinator whose epoch is behind its hosts' is degraded until promote and a restart", async () => {
    await connect(7)
    await connect(5)
    expect(await stored('epoch-seen')).toBe(7)
    expect(errors()).toEqual([
      expect.stringContaining('drover-coordinator promote'),
      expect.stringContaining('drover-coordinator promote'),
    ])
    expect([await status(), fixture.coordinator.context.epoch, await stored('epoch')]).toEqual([
      'degraded',
      1,
      1,
    ])
    expect(await promoteHere()).toMatch(/hosts will accept orders .* restart/)
    expect(await stored('epoch')).toBe(7)
    expect(fixture.coordinator.context.epoch).toBe(1)
    const { root, stop } = fixture.coordinator
    await stop()
    fixture.coordinator = await startTestCoordinator({ root })
    expect([fixture.coordinator.context.epoch, await status()]).toEqual([8, 'ok'])
    await connect(7)
    expect(errors()).toEqual([])
    expect(await promoteHere()).toContain('nothing to do')
    expect(await stored('epoch')).toBe(8)
  })

  it("the coordinator ignores a host's reported epoch if it is more than a million ahead of its own", async () => {
    await connect(1_000_002)
    expect([await stored('epoch-seen'), await status()]).toEqual([null, 'ok'])
    expect(errors()).toEqual([expect.stringContaining('ignored')])
    await connect(1_000_001)
    expect(await stored('epoch-seen')).toBe(1_000_001)
  })

  it("ignores the epoch reported by a host that hasn't been approved", async () => {
    const { state } = fixture.coordinator.context
    applyChanges(state, { hosts: [...state.hosts.values()].map((row) => ({ ...row, state: 'pending' })) })
    await connect(7)
    expect([await stored('epoch-seen'), errors()]).toEqual([null, []])
  })
})
