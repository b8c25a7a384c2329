import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { ClusterResponseSchema, formatMessage } from '@drover/protocol'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { ManyClusters } from '@drover/test/kit/coordinator/many-clusters.ts'
import {
  copyDatabaseManually,
  restartAsTakeover,
  restoreDatabaseBackup,
} from '@drover/test/kit/coordinator/restore-backup.ts'
import { processOrders } from '@drover/test/kit/coordinator/scripted-host.ts'
import { failing } from '@drover/test/kit/coordinator/use-health.ts'
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest'
import { runTask } from '../../fleet/task-runner.ts'
import { CHECK_RELEASES_TASK } from '../../hosts/releases/check-releases.ts'
import { writeArtifact } from '../../store/artifacts.ts'
import { createReleaseChannels } from '../../system/releases/release-channels.ts'
import { createReleaseChecksums } from '../../system/releases/release-checksums.ts'
import { AUTO_PATCH_TASK } from './tasks.ts'

const [OLD, NEW, NEWER] = ['v1.36.2+k3s2', 'v1.36.3+k3s1', 'v1.36.3+k3s2']
const [MINUTE, HOUR, DAY] = [60_000, 3_600_000, 86_400_000]

const hashOf = (version: string): string => version.replaceAll(/\D/g, '').padEnd(64, 'a')

/** The channel redirects to an answer that starts with a slash, and returns any other as its body. */
const upstream = { answer: OLD, asked: 0, base: '' }
const server = createServer(({ url = '' }, response) => {
  const [, first = '', name] = decodeURIComponent(url).split('/')
  if (name?.startsWith('sha256sum')) return void response.end(`${hashOf(first)}  k3s\n`)
  if (first !== 'channels') return void response.end('<html>Log in</html>')
  upstream.asked += 1
  if (upstream.answer.startsWith('/')) response.writeHead(302, { location: upstream.answer }).end()
  else response.end(upstream.answer)
})
beforeAll(async () => {
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve))
  upstream.base = `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`
})
afterAll(() => {
  server.closeAllConnections()
  server.close()
})

const fixture = {} as { fleet: ManyClusters; opensAt: number }
afterEach(() => fixture.fleet.coordinator.remove())

const context = () => fixture.fleet.coordinator.context
const useUpstream = (): void =>
  void Object.assign(context(), {
    channels: createReleaseChannels({ base: `${upstream.base}/channels` }),
    releases: createReleaseChecksums({ base: upstream.base }),
  })

type SpecOptions = { readonly version?: string; readonly autoPatch?: string; readonly more?: string }

const writeSpecs = ({ version = OLD, autoPatch = '{ after: 2d }', more = '' }: SpecOptions): void => {
  const window = [0, HOUR].map((ms) => new Date(fixture.opensAt + ms).toISOString().slice(11, 16)).join('-')
  for (const { name } of fixture.fleet.sites)
    fixture.fleet.write(
      `${name}.yaml`,
      `# mine\ncluster: ${name}\nk3s: { version: ${version} }\nservers: { names: [${name}-host] }\nsnapshots: false
upgrade: { window: '${window}', autoPatch: ${autoPatch} }\n${more}`,
    )
}

const drover = async (line: string): Promise<string> => {
  const { out, err } = await fixture.fleet.cli(line.split(' '))
  return `${out}${err}`.replaceAll(/\s+/g, ' ')
}
const settle = async (): Promise<void> => {
  for (let steps = 0; steps < 10; steps += 1) await fixture.fleet.step(2_000)
}
const apply = async (options: SpecOptions = {}): Promise<string> => {
  writeSpecs(options)
  const printed = await drover(`apply -f ${fixture.fleet.folder}/edge-1.yaml --yes`)
  await settle()
  return printed
}

/** Lets time pass, and runs both tasks. */
const tick = async (ms: number): Promise<void> => {
  await fixture.fleet.step(ms)
  await runTask(context(), CHECK_RELEASES_TASK)
  await runTask(context(), AUTO_PATCH_TASK)
}
const tickInWindow = (day: number): Promise<void> =>
  tick(fixture.opensAt + day * DAY + MINUTE - context().now())

const importRelease = (version: string, sha256 = hashOf(version)): Promise<void> =>
  writeArtifact(context().db, {
    kind: 'k3s',
    name: 'k3s',
    version,
    arch: 'amd64',
    sha256,
    size: 1,
    addedAt: 0,
  })

/** Creates clusters whose daily window first opens two hours later. The channel then gets a new release. */
const create = async (count = 1, options: SpecOptions = {}): Promise<void> => {
  fixture.fleet = await ManyClusters.enrol(count)
  fixture.opensAt = Math.ceil(context().now() / MINUTE) * MINUTE + 2 * HOUR
  Object.assign(upstream, { answer: OLD })
  useUpstream()
  await importRelease(OLD)
  writeSpecs(options)
  expect(await fixture.fleet.apply('--canary', '0', '--wave-size', '100%', '--wait')).toMatchObject({
    code: 0,
  })
  Object.assign(upstream, { answer: `/tag/${NEW}`, asked: 0 })
  await tick(5 * MINUTE)
}

const statusOf = async (name = 'edge-1') => {
  const { coordinator, admin: token } = fixture.fleet
  const { json } = await callApi(coordinator, `GET /api/v1/clusters/${name}`, { token })
  const { autoPatch, findings } = ClusterResponseSchema.parse(json)
  const level = findings.find(({ said }) => said.code === autoPatch?.message.code)?.level
  return { ...autoPatch, level, text: autoPatch === undefined ? '' : formatMessage(autoPatch.message) }
}
const approved = (): readonly string[] =>
  [...context().state.clusters.values()].map(({ spec }) => spec.k3s.version)
const hostOf = (name = 'edge-1') => fixture.fleet.site(name).host
const runs = (): string | undefined => hostOf().facts.k3s?.runs
const runId = (name = 'edge-1'): string => context().state.runs.get(name)?.id ?? ''
const failToStart = (name: string): void => {
  hostOf(name).script = ({ kind }) => (kind === 'k3s.start' ? { code: 'k3s.rolled-back' } : null)
}
const reconnect = async (): Promise<void> => {
  useUpstream()
  // A scripted snapshot names a token that no coordinator has, which blocks plans after a restore.
  hostOf().facts = { ...hostOf().facts, snapshots: {} }
  await fixture.fleet.connect('edge-1')
}
const restore = (backup: string): Promise<void> =>
  restoreDatabaseBackup(fixture.fleet, backup).then(reconnect)

it('a release is installed in the first window after its wait, and the old file then changes nothing', async () => {
  await create()
  const since = context().now()
  const waiting = { state: 'waiting', version: NEW, since, installAt: fixture.opensAt + 2 * DAY }
  expect(await statusOf()).toMatchObject(waiting)
  expect(await drover('status edge-1')).toMatch(
    /edge-1 is healthy.*k3s1, first seen on .* will replace \S+ on /,
  )
  await fixture.fleet.restart()
  useUpstream()
  expect(await statusOf()).toMatchObject({ state: 'unknown' })
  await tickInWindow(1)
  await tick(DAY - HOUR)
  expect([await statusOf(), approved()]).toMatchObject([waiting, [OLD]])
  await tickInWindow(2)
  expect(await statusOf()).toMatchObject({ state: 'installing', version: NEW, since })
  await settle()
  expect([runs(), await statusOf()]).toMatchObject([NEW, { state: 'current' }])
  expect(await drover('get runs edge-1 -o wide')).toContain('upgrade.autoPatch in the spec')
  expect(await drover('get spec edge-1')).toContain('# mine')
  expect(await apply()).toContain('Nothing to do')
  expect(await apply({ more: 'tlsSans: [a.example]' })).toContain(`edge-1 keeps k3s ${NEW}`)
  expect([runs(), approved()]).toEqual([NEW, [NEW]])
})

it('nonsense from the channel installs nothing and is named, and a newer release starts the wait again', async () => {
  await create()
  const answers = [
    ['<html>Hotel</html>', 'it answered with a web page'],
    ['/elsewhere', 'it answered with a web page'],
    ['v1.36.4-rc1+k3s1', 'it named no release'],
    ['/tag/v1.37.0+k3s1', 'it named v1.37.0+k3s1, a release of another minor version'],
    ['v1.36.2+k3s1', `names k3s v1.36.2+k3s1, which is older than ${OLD}`],
  ] as const
  const levels = []
  for (const [day, [answer, text]] of answers.entries()) {
    upstream.answer = answer
    await tickInWindow(2 + day)
    const status = await statusOf()
    expect([status.text, approved()]).toEqual([expect.stringContaining(text), [OLD]])
    levels.push(status.level)
  }
  expect(levels).toEqual(['note', 'asks', 'asks', 'asks', 'note'])
  upstream.answer = NEWER
  await tickInWindow(7)
  expect(await statusOf()).toMatchObject({ state: 'waiting', version: NEWER, since: context().now() })
})

it('a release that the user rolled back stays skipped after a database restore, and the next one follows', async () => {
  await create(1, { version: "'1.36'" })
  const backup = await copyDatabaseManually(fixture.fleet)
  await tickInWindow(2)
  await settle()
  expect(await apply({ autoPatch: 'off' })).toContain(`takes edge-1 back from k3s ${NEW} to ${OLD}`)
  await apply({ version: "'1.36'" })
  await tickInWindow(3)
  expect([runs(), await statusOf()]).toMatchObject([OLD, { state: 'skipped', version: NEW }])
  await restore(backup)
  await drover('recovery confirm --yes')
  await tickInWindow(4)
  expect([approved(), await statusOf()]).toMatchObject([[OLD], { state: 'skipped' }])
  upstream.answer = NEWER
  await tick(HOUR)
  await tickInWindow(7)
  expect(approved()).toEqual([NEWER])
})

it('a database from before a patch release holds the policy, and applying downgrades nothing', async () => {
  await create()
  const backup = await copyDatabaseManually(fixture.fleet)
  await tickInWindow(2)
  await settle()
  await restore(backup)
  await tickInWindow(3)
  expect([approved(), (await statusOf()).text]).toEqual([[OLD], expect.stringContaining('recovery confirm')])
  expect(await drover('apply edge-1 --yes')).toContain(`keeps k3s ${NEW}`)
  await settle()
  expect([runs(), approved()]).toEqual([NEW, [NEW]])
})

it('a takeover keeps the day on which a release was first seen, and installs it only once confirmed', async () => {
  await create()
  const since = context().now()
  await restartAsTakeover(fixture.fleet).then(reconnect)
  await tickInWindow(2)
  expect([approved(), (await statusOf()).text]).toEqual([[OLD], expect.stringContaining('recovery confirm')])
  await drover('recovery confirm --yes')
  await tickInWindow(3)
  expect(await statusOf()).toMatchObject({ state: 'installing', version: NEW, since })
})

it('a cancelled upgrade never starts again, not even from an older database, unless the spec names it', async () => {
  await create()
  const backup = await copyDatabaseManually(fixture.fleet)
  await tickInWindow(2)
  await drover(`cancel ${runId()}`)
  await tickInWindow(3)
  expect([runs(), await statusOf()]).toMatchObject([OLD, { state: 'stopped' }])
  await restore(backup)
  await drover('recovery confirm --yes')
  await tickInWindow(4)
  expect([approved(), await statusOf()]).toMatchObject([[OLD], { state: 'skipped' }])
  expect(await apply({ version: NEW })).toContain('was rolled back on edge-1 before, or its run has stopped')
  expect(runs()).toBe(NEW)
})

it('clusters share one lookup, a failed canary holds the others, and they follow three at a time', async () => {
  await create(6)
  expect(upstream.asked).toBe(1)
  failToStart('edge-1')
  await tickInWindow(2)
  expect(await statusOf('edge-2')).toMatchObject({ state: 'due', level: 'note' })
  await settle()
  await tick(MINUTE)
  expect(approved()).toEqual([NEW, OLD, OLD, OLD, OLD, OLD])
  expect(await drover('status edge-1')).toMatch(/needs attention.*upgrade.autoPatch to false/)
  expect((await statusOf('edge-2')).text).toContain('on another cluster needs attention')
  await apply()
  await tick(MINUTE)
  expect(await statusOf()).toMatchObject({ state: 'skipped' })
  await settle()
  await tick(MINUTE)
  expect(approved()).toEqual([OLD, NEW, NEW, NEW, NEW, OLD])
  expect(upstream.asked).toBe(2)
})

it('nothing starts during a rollout or a reboot, on an unhealthy cluster, or with other changes', async () => {
  await create()
  const expectBlocked = async (day: number, text: string): Promise<void> => {
    await tickInWindow(day)
    expect([await statusOf(), approved()]).toMatchObject([
      { state: 'blocked', text: expect.stringContaining(text) as string },
      [OLD],
    ])
  }
  writeSpecs({ more: 'tlsSans: [a.example]' })
  await fixture.fleet.disconnect('edge-1')
  const [rollout = ''] = /ro-\w+/.exec(await drover(`apply -f ${fixture.fleet.folder} --yes`)) ?? []
  await expectBlocked(2, `is in rollout ${rollout}`)
  await drover(`rollout cancel ${rollout}`)
  await fixture.fleet.connect('edge-1')

  hostOf().health = { k3s: failing('K3sExited') }
  await fixture.fleet.step()
  await expectBlocked(3, "the cluster isn't healthy")
  await tick(10 * MINUTE)
  expect(await statusOf()).toMatchObject({ level: 'asks' })
  delete hostOf().health
  await settle()

  const { facts } = hostOf()
  // The conditions notice a change only after the next round.
  await fixture.fleet.step(DAY)
  hostOf().facts = { ...facts, schedule: '[]' }
  await processOrders(fixture.fleet.coordinator, hostOf(), fixture.fleet.site('edge-1').nodes)
  await runTask(context(), AUTO_PATCH_TASK)
  expect([(await statusOf()).text, approved()]).toEqual([
    expect.stringContaining('more than the upgrade'),
    [OLD],
  ])
  hostOf().facts = facts
  await settle()

  await drover('reboot edge-1 --yes')
  await drover(`pause ${runId()}`)
  await expectBlocked(5, "a run hasn't finished")
})

it('a cluster on the cache asks no channel, and takes only a binary that the checksums confirm', async () => {
  await create(1, { version: `${OLD}, origin: cache`, autoPatch: '{ after: 0h }' })
  expect((await statusOf()).text).toContain("the coordinator's cache has none after")
  await importRelease(NEW, 'b'.repeat(64))
  await tickInWindow(0)
  expect([approved(), (await statusOf()).text]).toEqual([[OLD], expect.stringContaining('only an admin')])
  await importRelease(NEWER)
  await importRelease('v1.37.0+k3s1')
  await tickInWindow(1)
  expect([approved(), upstream.asked]).toEqual([[NEWER], 0])
})
