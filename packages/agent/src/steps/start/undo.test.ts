import { createHash } from 'node:crypto'
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { K3S_LAYOUT, type StepKind, type TypedOrder } from '@drover/protocol'
import { copyFakeHost, executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt, orderForCase, STEP_TEST_PARAMS } from '@drover/test/contracts/step/step-case.ts'
import {
  createFakeHost,
  fakeK3sBinary,
  powerCycle,
  readK3sEventLog,
  setK3sStartFailure,
} from '@drover/test/kit/fake-host/fake-host.ts'
import { ensureSimUnit, updateHostState } from '@drover/test/kit/fake-host/host-state.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { k3sLogLine } from '@drover/test/kit/host-model/k3s.ts'
import { expect, it } from 'vitest'
import { toShortToken } from '../../core/k3s/install/token.ts'
import { readK3sBinaryFact, readK3sFact } from '../../facts/readers/k3s.ts'
import type { HostWriter } from '../../host/host.ts'
import { interceptMutations } from '../../host/intercept-mutations.ts'
import { DATASTORE_PATHS } from '../../host/read/datastore.ts'
import { HOST_PATHS } from '../../host/read/k3s-markers.ts'

const fresh = createPreparedHostFactory()
const { version: VERSION } = STEP_TEST_PARAMS['binary.install']
const BAD_OPTION = { 'kubelet-arg': ['bad'] }
const KUBELET_EXIT = k3sLogLine('error', 'Shutdown request received: "kubelet exited: unknown flag: --bad"')

const orderOf = (kind: StepKind, change: object = {}, index = 1): TypedOrder =>
  ({
    ...orderForCase(kind, index),
    run: 'run-1',
    params: { ...STEP_TEST_PARAMS[kind], ...change },
  }) as TypedOrder
const textOf = (root: string, path: string): string => readFileSync(`${root}${path}`, 'utf8')
const tokenOf = (root: string, path: string): string => toShortToken(textOf(root, path)).trim()
const isBad = (root: string): boolean =>
  textOf(root, K3S_LAYOUT.dropIn).includes('bad') || !textOf(root, K3S_LAYOUT.binary).includes(VERSION)

const configure = async (
  root: string,
  options: object,
  secrets: Readonly<Record<string, string>> = {},
): Promise<void> => {
  const config = { ...STEP_TEST_PARAMS['k3s.config'].config, ...options }
  const current = {
    'server-token': tokenOf(root, K3S_LAYOUT.serverToken),
    'agent-token': tokenOf(root, K3S_LAYOUT.agentToken),
  }
  const end = await executeStepOnFakeHost({
    root,
    order: orderOf('k3s.config', { config }),
    secrets: { ...current, ...secrets },
  })
  expect(end).toMatchObject({ type: 'DONE' })
}

const install = async (root: string, version: string): Promise<void> => {
  const binary = fakeK3sBinary(version)
  const sha256 = createHash('sha256').update(binary).digest('hex')
  const order = orderOf('binary.install', { version, sha256, images: [] })
  const host = createFakeHost({ root, origin: () => binary })
  expect(await executeStepOnFakeHost({ root, order, host })).toMatchObject({ type: 'DONE' })
}

/** Returns a host whose k3s fails to start with the bad option or another version. */
const fussyHost = (root: string): HostWriter =>
  interceptMutations(fakeHostAt(root), (name, _what, go) => {
    if (name === 'units.restart' || name === 'units.start')
      setK3sStartFailure(root, isBad(root) ? KUBELET_EXIT : null)
    return go()
  })

const restart = (root: string, host = fussyHost(root)) =>
  executeStepOnFakeHost({ root, order: orderOf('k3s.start'), host })

const reportedState = async (root: string): Promise<unknown> => {
  const { state, current, runs } = (await readK3sFact(fakeHostAt(root))) ?? {}
  return {
    state,
    current,
    runs,
    binary: await readK3sBinaryFact(fakeHostAt(root)),
    config: textOf(root, K3S_LAYOUT.dropIn),
  }
}

it.each(['kubeconfig.read', 'k3s.adopt'] as const)(
  'a bad option is rolled back with one restart, after %s',
  async (first) => {
    const root = await fresh(first)
    await executeStepOnFakeHost({ root, order: orderForCase(first) })
    const before = await reportedState(root)
    const events = readK3sEventLog(root).length
    await configure(root, BAD_OPTION)
    expect(await restart(root)).toMatchObject({
      type: 'FAILED',
      code: 'k3s.rolled-back',
      undone: 'undone',
      message: expect.stringMatching(
        /^k3s can't start on one: it rejects the option --bad\..*k3s is running again.*`drover retry run-1`\.$/,
      ) as string,
    })
    expect(await reportedState(root)).toEqual(before)
    expect(readK3sEventLog(root).slice(events)).toEqual(['stop', 'start server', 'stop', 'start server'])
  },
)

it('a kubelet that exits shortly after k3s has reported ready is rolled back', async () => {
  const root = await fresh('kubeconfig.read')
  await configure(root, BAD_OPTION)
  let polls = 0
  const isKubeletHealthy = async (): Promise<boolean> => {
    if ((polls += 1) === 3)
      updateHostState(root, (state) => void ensureSimUnit(state, 'k3s').log.push(KUBELET_EXIT))
    return true
  }
  const host = withHostOverrides(fakeHostAt(root), { kube: { isKubeletHealthy } })
  expect(await restart(root, host)).toMatchObject({ code: 'k3s.rolled-back', undone: 'undone' })
})

it('a power cut at any change or journal write of a rollback still ends with the old settings and binary', async () => {
  const template = await fresh('kubeconfig.read')
  const before = await reportedState(template)
  await install(template, 'v1.36.3+k3s1')
  await configure(template, BAD_OPTION)
  for (let cut = 1, isCut = true; isCut; cut += 1) {
    const root = await fresh('k3s.config')
    rmSync(root, { recursive: true })
    copyFakeHost(template, root)
    let isUndoing = false
    let points = 0
    const pass = (): void => {
      if (isUndoing && (points += 1) >= cut) throw new Error('power cut')
    }
    const host = interceptMutations(fussyHost(root), (_name, _what, go) => (pass(), go()))
    const hook = (_when: string, { type }: { type: string }): void => {
      isUndoing ||= type === 'UNDOING'
      pass()
    }
    isCut = await executeStepOnFakeHost({ root, order: orderOf('k3s.start'), host, hook }).then(
      () => false,
      () => true,
    )
    setK3sStartFailure(root, isBad(root) ? KUBELET_EXIT : null)
    if (isCut) powerCycle(root)
    expect({ cut, end: await restart(root) }).toMatchObject({
      cut,
      end: { code: 'k3s.rolled-back', undone: 'undone' },
    })
    await fakeHostAt(root).units.state('k3s')
    expect({ cut, state: await reportedState(root) }).toEqual({ cut, state: before })
  }
})

it.each<[string, (root: string) => Promise<void>]>([
  [`k3s ${VERSION} can't use a datastore`, (root) => install(root, 'v1.37.0+k3s1')],
  ["the host's address has changed", (root) => configure(root, { ...BAD_OPTION, 'node-ip': '10.0.0.99' })],
  [
    'a token, CA or encryption key has changed',
    (root) => configure(root, BAD_OPTION, { 'agent-token': 'another-agent-token' }),
  ],
  [
    'the datastore has moved to etcd',
    async (root) => {
      await configure(root, BAD_OPTION)
      mkdirSync(`${root}${DATASTORE_PATHS.wal}`, { recursive: true })
      rmSync(`${root}${DATASTORE_PATHS.sqlite}`)
    },
  ],
])('nothing is rolled back if %s', async (why, change) => {
  const root = await fresh('kubeconfig.read')
  await change(root)
  expect(await restart(root)).toMatchObject({
    code: 'k3s.no-rollback',
    message: expect.stringContaining(`Drover didn't roll back, because ${why}`) as string,
  })
  expect(isBad(root)).toBe(true)
})

it('nothing is rolled back after a restore', async () => {
  const root = await fresh('kubeconfig.read')
  await configure(root, BAD_OPTION)
  const claim = { ...(JSON.parse(textOf(root, HOST_PATHS.claim)) as object), incarnation: 2 }
  writeFileSync(`${root}${HOST_PATHS.claim}`, JSON.stringify(claim))
  const order = orderOf('k3s.start', { incarnation: 2 })
  expect(await executeStepOnFakeHost({ root, order, host: fussyHost(root) })).toMatchObject({
    code: 'k3s.no-rollback',
    message: expect.stringContaining("Drover didn't roll back, because a snapshot was restored") as string,
  })
  expect(isBad(root)).toBe(true)
})

it('nothing is rolled back after a failed join, and a server that may already vote is left running', async () => {
  const root = await fresh('k3s.start')
  await configure(root, { ...BAD_OPTION, server: 'https://10.0.0.12:6443' })
  const order = orderOf('k3s.start', { initialises: false, datastore: 'etcd' })
  expect(await executeStepOnFakeHost({ root, order, host: fussyHost(root) })).toMatchObject({
    code: 'k3s.start',
    message: expect.stringMatching(/rejects the option --bad.*k3s is left running/) as string,
  })
  expect(isBad(root)).toBe(true)
  expect(readK3sEventLog(root)).not.toContain('stop')
})

it('a k3s that fails with its old settings too is reported as still down', async () => {
  const root = await fresh('kubeconfig.read')
  await configure(root, BAD_OPTION)
  setK3sStartFailure(root, KUBELET_EXIT)
  expect(await restart(root, fakeHostAt(root))).toMatchObject({
    code: 'k3s.no-rollback',
    undone: 'undo-failed',
    message: expect.stringContaining("doesn't come up with them either") as string,
  })
})

it("a server that only waits for its etcd peers isn't rolled back", async () => {
  const root = await fresh('kubeconfig.read')
  await configure(root, { ...BAD_OPTION, server: 'https://10.0.0.12:6443' })
  const host = fakeHostAt(root, () => ({ status: 500, body: 'etcd failed' }))
  expect(await restart(root, host)).toMatchObject({ code: 'k3s.start' })
  expect(isBad(root)).toBe(true)
})
