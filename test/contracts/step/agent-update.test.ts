import {
  chmodSync,
  existsSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import process from 'node:process'
import type { StepKind, StepParams, TypedOrder } from '@drover/protocol'
import { AGENT_LAYOUT } from '@drover/protocol/agent-update'
import { formatReleaseKey, signKeyRotation } from '@drover/protocol/node'
import { absolutePath, interceptMutations, readFacts } from '@drover/agent'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { armTimer, endTrial } from '../../../packages/agent/src/steps/self-update/rollback-timer.ts'
import { createFakeHost } from '../../kit/fake-host/fake-host.ts'
import {
  buildTestRelease,
  type TestRelease,
  testReleaseKey,
  updateParamsOf,
} from '../../kit/release/agent-release.ts'
import { AGENT_STEP_PARAMS, installAgent, INSTALLED_RELEASE, NEXT_RELEASE } from './agent-update-cases.ts'
import { captureHostState, executeStepOnFakeHost } from './execute-order.ts'
import { createFakeHostDir, fakeHostAt, orderForCase, removeFakeHostDir } from './step-case.ts'

const host = { root: '', orders: 0 }
beforeEach(() => installAgent((host.root = createFakeHostDir())))
afterEach(() => removeFakeHostDir(host.root))

const run = <K extends StepKind>(
  kind: K,
  params: StepParams<K>,
  served: Pick<TestRelease, 'part'> = NEXT_RELEASE,
) =>
  executeStepOnFakeHost({
    root: host.root,
    order: { ...orderForCase(kind, (host.orders += 1)), params } as TypedOrder,
    host: createFakeHost({ root: host.root, origin: (url) => served.part(url.slice(-64)) ?? null }),
  })
const updateTo = (release: TestRelease, options: Parameters<typeof updateParamsOf>[1] = {}) =>
  run('agent.update', updateParamsOf(release, options), release)
const current = (): string => readlinkSync(`${host.root}${AGENT_LAYOUT.current}`).replace('releases/', '')
const releases = (): string => `${host.root}${AGENT_LAYOUT.releases}`
const keyFile = (): string => `${host.root}${AGENT_LAYOUT.releaseKey}`

it('an update downloads only the files that have changed, and keeps one earlier release', async () => {
  const [, ...changed] = AGENT_STEP_PARAMS['agent.update'].downloads
  const downloadedBytes = changed.reduce((sum, { bytes }) => sum + bytes, 0)
  expect(await updateTo(NEXT_RELEASE)).toMatchObject({
    result: { release: NEXT_RELEASE.id, downloadedBytes },
  })
  expect(statSync(`${releases()}/${NEXT_RELEASE.id}/node`).nlink).toBe(2)
  const third = buildTestRelease('0.9.0', { node: 'a newer Node' })
  expect(await updateTo(third)).toMatchObject({ type: 'DONE' })
  expect(readdirSync(releases())).toEqual([NEXT_RELEASE.id, third.id])
  expect(readFileSync(`${releases()}/${third.id}/node`, 'utf8')).toBe('a newer Node')
  expect(statSync(`${releases()}/${third.id}/node`).mode & 0o777).toBe(0o755)
  expect(readFileSync(`${host.root}/etc/systemd/system/drover-agent.service`, 'utf8')).toContain('0.9.0')
})

const good = AGENT_STEP_PARAMS['agent.update']
const forged = buildTestRelease('0.8.1', { 'agent.cjs': 'the agent 6.6.6' })
const otherArch = NEXT_RELEASE.releases.filter(({ arch }) => (arch === 'arm64') === (process.arch === 'x64'))
const selfMade = [
  { ...signKeyRotation(testReleaseKey(2), formatReleaseKey(testReleaseKey(2))), from: good.signed.key },
]

it.each([
  ['unsigned', 'update.signature', { ...good, signed: { ...good.signed, signature: 'A'.repeat(86) } }],
  [
    'changed after signing',
    'update.signature',
    { ...good, signed: { ...good.signed, manifest: updateParamsOf(forged).signed.manifest } },
  ],
  ['signed with another key', 'update.signature', updateParamsOf(NEXT_RELEASE, { key: testReleaseKey(2) })],
  [
    'signed with a key that names itself as the successor',
    'update.signature',
    { ...updateParamsOf(NEXT_RELEASE, { key: testReleaseKey(2) }), rotations: selfMade },
  ],
  ['expired', 'update.expired', updateParamsOf(NEXT_RELEASE, { expiresAt: Date.UTC(2020, 0) })],
  ['older', 'update.release', updateParamsOf(buildTestRelease('0.7.12'))],
  [
    'a pre-release of the installed version',
    'update.release',
    updateParamsOf(buildTestRelease('0.8.0-rc.1')),
  ],
  ['for another architecture', 'update.release', updateParamsOf({ releases: otherArch })],
  ['served with other bytes', 'binary.hash', { ...good, downloads: updateParamsOf(forged).downloads }],
])('a release that is %s is refused, and nothing changes', async (_, code, params) => {
  const before = captureHostState(host.root)
  const part = (sha256: string) => NEXT_RELEASE.part(sha256) ?? forged.part(sha256)
  expect(await run('agent.update', params, { part })).toMatchObject({ type: 'FAILED', code })
  expect(captureHostState(host.root)).toEqual(before)
})

it.each([
  ['no key file', () => rmSync(keyFile())],
  ['a key file that others can write', () => chmodSync(keyFile(), 0o666)],
])('a host with %s refuses every update and every new key', async (_, prepare) => {
  prepare()
  expect(await updateTo(NEXT_RELEASE)).toMatchObject({ code: 'update.signature' })
  expect(await run('agent.rekey', AGENT_STEP_PARAMS['agent.rekey'])).toMatchObject({
    code: 'update.signature',
  })
})

it("another build of the same version is installed only if it was signed later, so a signature can't be replayed", async () => {
  const a = buildTestRelease('0.8.0', { 'agent.cjs': 'a' })
  const b = buildTestRelease('0.8.0', { 'agent.cjs': 'b' })
  await updateTo(a, { signedAt: 1 })
  await updateTo(b, { signedAt: 2 })
  expect([await updateTo(a, { signedAt: 1 }), current()]).toMatchObject([{ code: 'update.release' }, b.id])
  expect([await updateTo(a, { signedAt: 3 }), current()]).toMatchObject([{ type: 'DONE' }, a.id])
})

it('after a rotation, only the new key can sign', async () => {
  const { key, rotations } = AGENT_STEP_PARAMS['agent.rekey']
  expect(await run('agent.rekey', { key, rotations: selfMade })).toMatchObject({ code: 'update.signature' })
  await run('agent.rekey', { key, rotations })
  expect(await updateTo(NEXT_RELEASE)).toMatchObject({ code: 'update.signature' })
  expect(await updateTo(NEXT_RELEASE, { key: testReleaseKey(2) })).toMatchObject({ type: 'DONE' })
})

it("a release that doesn't connect is rolled back, although the previous one had been connected", async () => {
  const before = captureHostState(host.root)
  expect(await updateTo(buildTestRelease('0.8.1', { 'agent.cjs': 'never connects' }))).toMatchObject({
    code: 'update.failed',
    message: expect.stringContaining("didn't connect within 90 s") as string,
    undone: 'undone',
  })
  expect(captureHostState(host.root)).toEqual(before)
})

it("when the timer has rolled an update back, the resumed step fails and doesn't switch again", async () => {
  const { root } = host
  await updateTo(NEXT_RELEASE)
  const order = orderForCase('agent.update', host.orders + 1)
  const marker = absolutePath(`/var/lib/drover/undo/${order.id}-1/rolled-back`)
  const trial = { from: INSTALLED_RELEASE.id, to: NEXT_RELEASE.id, marker }
  await armTimer(fakeHostAt(root), trial)
  expect([await endTrial(fakeHostAt(root), trial), current()]).toEqual([
    `${trial.to} is connected, and stays`,
    trial.to,
  ])
  await armTimer(fakeHostAt(root), trial)
  rmSync(`${root}${AGENT_LAYOUT.status}`)
  await endTrial(fakeHostAt(root), trial)
  expect(existsSync(`${root}/etc/systemd/system/drover-agent-rollback.timer`)).toBe(false)
  expect([await updateTo(NEXT_RELEASE), current()]).toMatchObject([{ code: 'update.failed' }, trial.from])
})

it('a step that resumes after a reboot restarts the timer before it restarts the Drover agent', async () => {
  await updateTo(NEXT_RELEASE)
  const marker = absolutePath('/var/lib/drover/marker')
  await armTimer(fakeHostAt(host.root), { from: INSTALLED_RELEASE.id, to: NEXT_RELEASE.id, marker })
  const changes: string[] = []
  const watched = interceptMutations(fakeHostAt(host.root), (name, target, proceed) => {
    if (name === 'units.restart' || name === 'units.stop') changes.push(`${name} ${target}`)
    return proceed()
  })
  const order = orderForCase('agent.update', host.orders + 1)
  expect(await executeStepOnFakeHost({ root: host.root, order, host: watched })).toMatchObject({
    type: 'DONE',
  })
  expect(changes.slice(0, 2)).toEqual([
    'units.restart drover-agent-rollback.timer',
    'units.stop drover-agent',
  ])
})

it('the timer rolls back on a full disk, if the unit file is unchanged', async () => {
  const { root } = host
  const unit = INSTALLED_RELEASE.contents['drover-agent.service'] ?? ''
  const next = buildTestRelease('0.8.1', { 'drover-agent.service': unit })
  await updateTo(next)
  const trial = { from: INSTALLED_RELEASE.id, to: next.id, marker: absolutePath('/var/lib/drover/marker') }
  await armTimer(fakeHostAt(root), trial)
  rmSync(`${root}${AGENT_LAYOUT.status}`)
  const full = interceptMutations(fakeHostAt(root), (name, _target, proceed) =>
    name === 'files.write' ? Promise.reject(new Error('ENOSPC')) : proceed(),
  )
  await endTrial(full, trial)
  expect([current(), (await full.units.state(AGENT_LAYOUT.unit)).active]).toEqual([trial.from, 'active'])
})

it('a host reports its release, its key, and that its VETO file forbids updates', async () => {
  const read = async () =>
    (await readFacts({ host: fakeHostAt(host.root), cluster: async () => null })).facts.agent
  expect(await read()).toEqual({ release: INSTALLED_RELEASE.id, key: good.signed.key, denied: null })
  writeFileSync(`${host.root}/etc/drover/VETO`, '')
  rmSync(keyFile())
  symlinkSync('/nowhere', keyFile())
  expect(await read()).toMatchObject({ key: null, denied: 'the file /etc/drover/VETO exists' })
})
