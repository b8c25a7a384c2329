import type { StepParams } from '@drover/protocol'
import { rolloutIdIn } from '@drover/test/kit/coordinator/many-clusters.ts'
import {
  apply,
  context,
  create,
  dailyWindow,
  DAY,
  drover,
  enrol,
  fixture,
  hashOf,
  hostOf,
  HOUR,
  importRelease,
  MINUTE,
  NEW,
  OLD,
  runs,
  settle,
  tick,
  tickInWindow,
  usePatchFleet,
  writeSpecs,
} from '@drover/test/kit/coordinator/patch-fleet.ts'
import { applyTemplate } from '@drover/test/kit/coordinator/template-fleet.ts'
import { describe, expect, it } from 'vitest'
import { clusterActivityOf } from '../../fleet/state/activity.ts'
import { runTask } from '../../fleet/task-runner.ts'
import { PREPARE_UPGRADES_TASK } from './prepare-upgrades.ts'

usePatchFleet()

const prepare = async (afterMs = 0) => {
  for (const ms of [afterMs, 10_000]) {
    await tick(ms)
    await runTask(context(), PREPARE_UPGRADES_TASK)
  }
}
const ordered = (name?: string) =>
  hostOf(name).ledger.flatMap(({ kind, params }) =>
    kind === 'binary.prepare' ? [params as StepParams<'binary.prepare'>] : [],
  )

const DNS = 'docker.io/rancher/mirrored-coredns-coredns:v1.36.3'
const TRAEFIK = 'docker.io/rancher/mirrored-library-traefik:v1.36.3'
const HELM = 'docker.io/rancher/klipper-helm:v1.36.3'

it('a patch release is downloaded days ahead without a run, and run only after its delay', async () => {
  await create()
  await prepare()
  await prepare(HOUR)
  expect(ordered()).toMatchObject([{ sha256: hashOf(NEW), unpack: false, pull: [DNS, TRAEFIK, HELM] }])
  expect(clusterActivityOf(context().state, 'edge-1')).toBe('idle')
  expect(await drover('status edge-1')).toContain('hosts ready: 1/1')
  await prepare(2 * DAY - HOUR)
  expect(ordered().at(-1)?.unpack).toBe(true)
})

it.each([
  ['options: { disable: [traefik] }', [DNS]],
  ['nodes: { edge-1-host: { taints: [{ key: CriticalAddonsOnly, effect: NoExecute }] } }', [DNS, TRAEFIK]],
  ['nodes: { edge-1-host: { taints: [{ key: gpu, effect: NoSchedule }] } }', []],
  [
    'options: { disable-helm-controller: true, system-default-registry: r.example.org }',
    [DNS.replace('docker.io', 'r.example.org')],
  ],
])('with %s, a host pulls only what can run there', async (more, images) => {
  await create()
  fixture.fleet.site('edge-1').nodes['edge-1-host'].given = []
  expect(await apply({ more })).toContain('run-')
  await prepare()
  expect(ordered()[0]?.pull).toEqual(images)
})

it("a repeated failure is a warning before the window, and doesn't hold the upgrade", async () => {
  await create()
  hostOf().script = ({ kind }) =>
    kind === 'binary.prepare' ? { code: 'step.space', message: 'the disk is full' } : null
  await prepare()
  expect(await drover('status edge-1')).toMatch(/info the upgrade .* on edge-1-host: the disk is full/)
  await prepare(5 * MINUTE)
  expect(await drover('status edge-1')).toMatch(/WARNING the upgrade .* the disk is full/)
  await tickInWindow(2)
  await settle()
  await prepare()
  expect([runs(), await drover('status edge-1')]).toEqual([
    NEW,
    expect.not.stringContaining('the disk is full'),
  ])
})

it('a download counts as done even if its result is read an hour later', async () => {
  await create()
  await tick()
  await runTask(context(), PREPARE_UPGRADES_TASK)
  await tick(10_000)
  await prepare(HOUR)
  const status = await drover('status edge-1')
  expect(status).not.toContain("can't be prepared")
  expect([ordered().length, status]).toEqual([1, expect.stringContaining('hosts ready: 1/1')])
})

it('a host whose policy denies the step gets no warning', async () => {
  await create()
  hostOf().script = () => ({ code: 'order.policy' })
  await prepare()
  expect([ordered().length, await drover('status edge-1')]).toEqual([
    1,
    expect.not.stringContaining("can't be prepared"),
  ])
})

it("an imported binary that no admin has approved isn't prepared", async () => {
  await create()
  await importRelease(NEW, 'f'.repeat(64))
  await prepare()
  expect(ordered()).toEqual([])
})

it('a rollout prepares each cluster when it is online, until it is cancelled', async () => {
  await create(2, { autoPatch: 'false' })
  writeSpecs({ version: NEW, autoPatch: 'false' })
  const id = rolloutIdIn(await fixture.fleet.apply())
  await fixture.fleet.disconnect('edge-2')
  await prepare(2 * MINUTE)
  expect([ordered().length, ordered('edge-2').length]).toEqual([1, 0])
  await fixture.fleet.connect('edge-2')
  await prepare()
  expect(ordered('edge-2')).toMatchObject([{ version: NEW, unpack: true }])
  await drover(`rollout cancel ${id}`)
  await prepare(7 * HOUR)
  expect([ordered().length, await drover('status edge-1')]).toEqual([
    1,
    expect.not.stringContaining('hosts ready'),
  ])
})

it('an applied upgrade that waits for its window gets its images', async () => {
  await create(1, { autoPatch: 'false' })
  await apply({ version: NEW, autoPatch: 'false' })
  await prepare()
  expect(ordered()).toMatchObject([{ pull: [DNS, TRAEFIK, HELM] }])
})

it("a template's boxes download its next release before their window", async () => {
  await enrol(2)
  await drover('label host edge-1-host role=shop shop=1')
  await drover('label host edge-2-host role=shop shop=2')
  await drover('approve host -l role=shop --yes')
  const template = (version: string) => `template: shops\nselect: { role: shop }\ncluster: edge-\${label:shop}
k3s: { version: ${version} }\nsnapshots: false\nupgrade: { window: '${dailyWindow()}' }`
  expect(await applyTemplate(fixture.fleet, template(OLD), '--wait')).toMatchObject({ code: 0 })
  expect(await applyTemplate(fixture.fleet, template(NEW))).toMatchObject({ code: 0 })
  await prepare(5 * MINUTE)
  const order = { sha256: hashOf(NEW), unpack: true, pull: [DNS, TRAEFIK, HELM] }
  expect([runs(), ordered(), ordered('edge-2')]).toMatchObject([OLD, [order], [order]])
})

describe('a run that has stopped for a download', () => {
  const run = () => context().state.runs.get('edge-1') ?? expect.unreachable()
  const failDownloads = (kinds = /^binary\./) => {
    hostOf().script = ({ kind }) => (kinds.test(kind) ? { code: 'binary.origin' } : null)
  }
  const headline = async () => (await drover('status edge-1')).split('\n\n')[0]?.replaceAll(/\s+/g, ' ')
  const stop = async () => {
    await create(1, { autoPatch: 'false' })
    failDownloads()
    await apply({ version: NEW, autoPatch: 'false' })
    for (let round = 0; round < 8; round += 1) await prepare()
    expect(run().state.kind).toBe('asking')
  }

  it('stays as it is while its host tries again, and then continues and waits for its window', async () => {
    await stop()
    const stopped = run()
    await prepare(HOUR)
    const tries = ordered().length
    await prepare(8 * MINUTE)
    await prepare(3 * MINUTE)
    await prepare()
    expect([ordered().length, run()]).toEqual([tries + 1, stopped])
    expect(await drover('status edge-1')).toContain('continues by itself')
    hostOf().script = () => null
    for (const ms of [10 * MINUTE, 0, 0, 0]) await prepare(ms)
    expect([run().id, run().state.kind, runs()]).toEqual([stopped.id, 'waiting', OLD])
    await tickInWindow(1)
    await settle()
    expect(runs()).toBe(NEW)
  })

  it('says so in the headline, even before its host has tried again', async () => {
    await create(1, { autoPatch: 'false' })
    failDownloads()
    await apply({ version: NEW, autoPatch: 'false' })
    for (let round = 0; round < 16; round += 1) await tick(10_000)
    expect(await headline()).toContain(
      `Next: run ${run().id} continues by itself once its hosts can download`,
    )
  })

  it("advises a retry if its host's policy forbids the early download", async () => {
    await stop()
    hostOf().script = () => ({ code: 'order.policy' })
    for (const ms of [10 * MINUTE, 0, 0]) await prepare(ms)
    expect(await headline()).toContain(`Next: drover retry ${run().id}`)
  })

  it('continues only once if it fails with the files on its host', async () => {
    await stop()
    failDownloads(/^binary\.install/)
    for (let round = 0; round < 12; round += 1) await prepare(5 * MINUTE)
    expect(
      hostOf().ledger.filter(({ kind, params }) => kind === 'binary.install' && params.version === NEW),
    ).toHaveLength(8)
    expect(await headline()).toContain(`Next: drover retry ${run().id}`)
  })

  it("doesn't continue after it was cancelled", async () => {
    await stop()
    hostOf().script = () => null
    await drover(`cancel ${run().id}`)
    for (const ms of [10 * MINUTE, 0, 0]) await prepare(ms)
    expect(run().state.kind).toBe('cancelled')
  })
})
