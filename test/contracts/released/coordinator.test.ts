import { hash } from 'node:crypto'
import { readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, describe, expect, it } from 'vitest'
import type { HostId } from '@drover/protocol'
import { rotate } from '../../../packages/coordinator/src/commands/rotate.ts'
import { copyKeyOf, copyKeys } from '../../../packages/coordinator/src/copies/copy-keys.ts'
import { proveCopy } from '../../../packages/coordinator/src/copies/open-copy.ts'
import { renewSeals } from '../../../packages/coordinator/src/copies/renew-seals.ts'
import { homeAt } from '../../../packages/coordinator/src/home.ts'
import { call } from '../../kit/coordinator/call.ts'
import { createTestClock } from '../../kit/coordinator/clock.ts'
import { startTestCoordinator } from '../../kit/coordinator/coordinator.ts'
import { liveThrough } from '../../kit/coordinator/whole-life.ts'
import { RELEASED, unpack, VERSIONS } from './unpack.ts'

const DAY = 86_400_000

const folders: string[] = []
const opened = (version: string, archive: string): string => {
  const root = unpack(version, archive)
  folders.push(root)
  return root
}
afterEach(() => folders.splice(0).forEach((root) => rmSync(root, { recursive: true, force: true })))

type Answers = { readonly at: number; readonly answers: Readonly<Record<string, unknown>> }

const BACKUPS: Readonly<Record<string, readonly string[]>> = {
  '0d90f54': ['before-etcd-1 alone', 'manual-3astyz6x6jzhtqms asked', 'restored-2 alone'],
  '3312bca9': ['manual-un34tfcejxp5gflv asked'],
}

describe.each(VERSIONS)('what the coordinator of %s stored', (version) => {
  it('opens whole: each route answers as it did then', async () => {
    const { at, answers } = JSON.parse(
      readFileSync(join(RELEASED, version, 'answers.json'), 'utf8'),
    ) as Answers
    const root = join(opened(version, 'coordinator-home.tar.gz'), 'coordinator')
    const coordinator = await startTestCoordinator({ root, clock: createTestClock(at) })
    const token = await coordinator.token('admin')
    const headers = { host: '10.0.0.2:8443' }
    for (const [path, expected] of Object.entries(answers)) {
      const { status, json } = await call(coordinator, `GET ${path}`, { token, headers })
      expect([path, status, json]).toEqual([path, 200, expected])
    }
    await coordinator.plan()
    expect(coordinator.lines.filter(({ level }) => level === 'error')).toEqual([])
    await coordinator.stop()
  })

  it('keeps its backups: each is known by the host that sent it, and opens', async () => {
    const root = join(opened(version, 'coordinator-home.tar.gz'), 'coordinator')
    const coordinator = await startTestCoordinator({ root })
    const { context } = coordinator
    const copies = [...context.world.copies.values()]
    expect(copies.map(({ snapshot, word }) => `${snapshot.name} ${word}`).toSorted()).toEqual(
      BACKUPS[version],
    )
    for (const { snapshot, from } of copies) {
      expect(context.world.hosts.has(from as HostId)).toBe(true)
      await proveCopy(
        await context.copies.read(snapshot, 'whole'),
        await copyKeys(context, snapshot),
        snapshot,
      )
    }
    await coordinator.stop()
  })
})

describe('what only the coordinator of 0d90f54 stored', () => {
  const version = '0d90f54'

  it('leaves the backups as that release needs them for 30 days, then gives each a key of its own', async () => {
    const root = join(opened(version, 'coordinator-home.tar.gz'), 'coordinator')
    const folder = join(root, 'snapshots/home')
    const digests = (): string[] =>
      readdirSync(folder).map((name) => `${name} ${hash('sha256', readFileSync(join(folder, name)))}`)
    const released = digests()
    const coordinator = await startTestCoordinator({ root })
    const { context, clock } = coordinator
    const copies = [...context.world.copies.values()]
    const { signal } = new AbortController()
    expect(await renewSeals(context, signal)).toBe(0)
    clock.advance(29 * DAY)
    expect(await renewSeals(context, signal)).toBe(0)
    expect(digests()).toEqual(released)
    clock.advance(DAY)
    expect(await renewSeals(context, signal)).toBe(3)
    for (const { snapshot } of copies)
      await proveCopy(
        await context.copies.read(snapshot, 'whole'),
        [copyKeyOf(context.keys.kek, snapshot)],
        snapshot,
      )
    await coordinator.stop()
  })

  it('keeps its keys: its hosts have Drover agents that could not follow to new ones, and are named', async () => {
    const home = homeAt(join(opened(version, 'coordinator-home.tar.gz'), 'coordinator'))
    const before = readFileSync(home.tlsKey, 'utf8')
    await expect(rotate(['tls'], { home, now: Date.now() })).rejects.toThrow(/too old to follow.*: node-1, /)
    expect(readFileSync(home.tlsKey, 'utf8')).toBe(before)
  })

  it('goes on: a run that was approved then is finished, and no step begins twice', async () => {
    const ledger = await liveThrough(opened(version, 'half-run.tar.gz'))
    expect(ledger).toEqual([
      ...['binary.install', 'k3s.config', 'k3s.start', 'kubeconfig.read', 'k3s.uninstall'].map(
        (kind) => `node-1 ${kind}`,
      ),
      ...['binary.install', 'k3s.config', 'k3s.start', 'k3s.uninstall'].map((kind) => `node-2 ${kind}`),
    ])
  })
})
