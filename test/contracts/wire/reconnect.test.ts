import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DEFAULT_REPORTED_FACTS } from '@drover/protocol'
import { factsDigest, reportDigest } from '@drover/protocol/node'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { createClient } from '../../../packages/cli/src/client/client.ts'
import { runInitCommand } from '../../../packages/coordinator/src/app/commands/init.ts'
import { type RunningCoordinator, start } from '../../../packages/coordinator/src/app/start.ts'
import { dataDirAt } from '../../../packages/coordinator/src/system/data-dir.ts'
import { createMemoryLog } from '../../kit/coordinator/memory-log.ts'
import { scriptedInventoryOf } from '../../kit/coordinator/scripted-host.ts'
import { freePort } from '../../kit/free-port.ts'
import { eventually } from '../../kit/wire/eventually.ts'
import { DEFAULT_HELLO_FACTS } from '../../kit/wire/identity.ts'
import {
  type ResidentAgent,
  type ResidentAgentOptions,
  startResidentAgent,
} from '../../kit/wire/resident-agent.ts'

describe('a host that reconnects to a restarted coordinator', () => {
  let root: string
  let coordinator: RunningCoordinator
  let agent: ResidentAgent
  let host: NonNullable<ResidentAgentOptions['host']>

  const startCoordinator = async () => {
    const dataDir = dataDirAt(join(root, 'data'))
    coordinator = await start({ dataDir, assetsFolder: root, version: '0.21.0', log: createMemoryLog().log })
  }
  const stored = () => [...coordinator.context.state.hosts.values()][0]
  const reportedSince = (time: number) =>
    eventually('facts and an inventory', () => {
      const row = stored()
      return Math.min(row?.facts?.seenAt ?? 0, row?.inventory.seenAt.state ?? 0) >= time
    })
  const offeredDigests = () =>
    agent.states
      .flatMap((state) => (state.kind === 'open' ? [Object.keys(state.digests ?? {}).toSorted()] : []))
      .at(-1)

  /** Restarts both sides, so that only the database carries anything over. */
  const restart = async (options: ResidentAgentOptions = {}) => {
    await agent.stop()
    await coordinator.stop()
    await startCoordinator()
    const before = stored()
    const time = Date.now()
    agent = await startResidentAgent(root, { host, ...options })
    await reportedSince(time)
    return { before, after: stored() }
  }

  beforeEach(async () => {
    root = mkdtempSync(join(tmpdir(), 'reconnect-'))
    const address = `127.0.0.1:${String(await freePort())}`
    const args = ['--advertise', `https://${address}`, '--listen', address]
    const login = await runInitCommand(args, { dataDir: dataDirAt(join(root, 'data')), now: Date.now() })
    await startCoordinator()
    const { url, key, pin, token } = login
    const io = { err: () => undefined, sleep: async () => undefined }
    const { line } = await createClient({ version: 1, url, pin, key, token }, io).call('token.make', {
      body: {},
    })
    writeFileSync(join(root, 'agent.json'), JSON.stringify({ urls: [url], key, pin }))
    writeFileSync(join(root, 'join-token'), /drvj1_\S+/.exec(line)?.[0] ?? '', { mode: 0o600 })
    host = {
      bootId: DEFAULT_HELLO_FACTS.bootId,
      reading: { facts: DEFAULT_REPORTED_FACTS, cluster: null },
      inventory: scriptedInventoryOf({ name: 'one', ip: '10.0.0.1' }),
    }
    agent = await startResidentAgent(root, { host })
    await reportedSince(1)
  })
  afterEach(async () => {
    await agent.stop()
    await coordinator.stop()
    rmSync(root, { recursive: true, force: true })
  })

  it('after a restart, unchanged reports are fresh again', async () => {
    const { before, after } = await restart()
    expect(offeredDigests()).toEqual(['facts', 'hardware', 'network', 'state'])
    expect(after?.facts?.value).toBe(before?.facts?.value)
    expect(after?.inventory.sections).toBe(before?.inventory.sections)
  })

  it('the digests of the stored reports are those that the host computes', async () => {
    await restart()
    const { digests } = agent.states.findLast((state) => state.kind === 'open') ?? {}
    expect(digests).toMatchObject({
      facts: factsDigest({ facts: { ...host.reading.facts, health: null }, cluster: null }),
      state: reportDigest(host.inventory.state),
    })
  })

  it('what has changed while the coordinator was down is stored', async () => {
    host.reading = {
      facts: { ...DEFAULT_REPORTED_FACTS, images: { 'a.tar': 'a'.repeat(64) } },
      cluster: null,
    }
    host.inventory = scriptedInventoryOf({ name: 'one', ip: '10.0.0.2' })
    const { after } = await restart()
    expect(after?.facts?.value.facts.images).toEqual(host.reading.facts.images)
    expect(after?.inventory.sections).toEqual(host.inventory)
  })

  it("the reports of another boot aren't offered", async () => {
    host.bootId = '00000000-0000-4000-8000-000000000002'
    await restart()
    expect(offeredDigests()).toEqual([])
  })

  it('an agent below the floor, which may reject the field, is offered nothing', async () => {
    await restart({ isOld: true })
    expect(offeredDigests()).toEqual([])
  })
})
