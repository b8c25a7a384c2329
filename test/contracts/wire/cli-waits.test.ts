import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createClient } from '../../../packages/cli/src/client/client.ts'
import { Pending, waitFor } from '../../../packages/cli/src/client/wait-for.ts'
import { runInitCommand } from '../../../packages/coordinator/src/app/commands/init.ts'
import { type RunningCoordinator, start } from '../../../packages/coordinator/src/app/start.ts'
import { dataDirAt } from '../../../packages/coordinator/src/system/data-dir.ts'
import { createFakeIo } from '../../kit/cli/fake-io.ts'
import { createMemoryLog } from '../../kit/coordinator/memory-log.ts'
import { freePort } from '../../kit/free-port.ts'

/** A coordinator that listens on a port, and the CLI's client for it. */
const openCoordinator = async (version = '0.38.0') => {
  const root = mkdtempSync(join(tmpdir(), 'cli-waits-'))
  const dataDir = dataDirAt(join(root, 'data'))
  const address = `127.0.0.1:${String(await freePort())}`
  const args = ['--advertise', `https://${address}`, '--listen', address]
  const { url, key, pin, token } = await runInitCommand(args, { dataDir, now: Date.now() })
  let running: RunningCoordinator | undefined
  const stop = async () => {
    await running?.stop()
    running = undefined
  }
  const startAgain = async () => {
    running = await start({ dataDir, assetsFolder: root, version, log: createMemoryLog().log })
  }
  onTestFinished(async () => {
    await stop()
    rmSync(root, { recursive: true, force: true })
  })
  await startAgain()
  return { stop, startAgain, client: createClient({ version: 1, url, pin, key, token }, createFakeIo()) }
}

/** An `Io` that runs the next step in each pause of a wait. */
const ioWithSteps = (...steps: (() => Promise<unknown>)[]) => {
  const io = createFakeIo()
  const sleep = async (ms: number) => {
    await io.sleep(ms)
    await steps.shift()?.()
  }
  return { ...io, sleep }
}

it('a wait outlasts a restart of the coordinator', async () => {
  const { stop, startAgain, client } = await openCoordinator()
  const { epoch } = await client.call('health.read')
  const io = ioWithSteps(stop, async () => undefined, startAgain)
  const poll = async () => ((await client.call('health.read')).epoch > epoch ? 'restarted' : new Pending())
  expect(await waitFor(io, { what: 'the restart', poll })).toBe('restarted')
  expect(io.said.err.match(/can't reach the coordinator/g)).toHaveLength(1)
})

it("a wait ends at the coordinator's first refusal, also after a restart", async () => {
  const { stop, startAgain, client } = await openCoordinator()
  await stop()
  const poll = vi.fn<() => Promise<unknown>>(() => client.call('host.read', { params: { name: 'gone' } }))
  await expect(waitFor(ioWithSteps(startAgain), { what: 'gone', poll })).rejects.toMatchObject({
    code: 'resource.unknown',
  })
  expect(poll).toHaveBeenCalledTimes(2)
})

it('an older coordinator gets no spec, is named after a request that it refuses, and answers the rest', async () => {
  vi.stubEnv('DROVER_VERSION', '0.38.0')
  onTestFinished(() => void vi.unstubAllEnvs())
  const { client } = await openCoordinator('0.37.0')
  const tooOld = { remedy: expect.stringContaining('drover upgrade coordinator') as string }
  const spec = { params: { name: 'home' }, query: {}, body: { spec: 'cluster: home' } }
  await expect(client.call('cluster.forecast', spec)).rejects.toMatchObject({ ...tooOld, exitCode: 3 })
  await expect(client.call('host.list', { query: { later: 'a' } as never })).rejects.toMatchObject(tooOld)
  await expect(client.call('host.read', { params: { name: '' } })).rejects.toMatchObject(tooOld)
  expect(await client.call('agent-update.list', { query: {} })).toEqual([])
})
