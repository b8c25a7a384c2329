import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { formatMessage } from '@drover/protocol'
import { expect, it } from 'vitest'
import { volumeInputOf } from '../../../packages/coordinator/src/backups/volumes/volume-input.ts'
import { volumesOf } from '../../../packages/coordinator/src/backups/volumes/volume-state.ts'
import { findOwnRestic } from '../../../packages/coordinator/src/hosts/releases/restic-artifact.ts'
import { restartCoordinatorWith } from '../../kit/coordinator/restore-backup.ts'
import { useBackups } from '../../kit/coordinator/use-backups.ts'
import { useVolumeSite } from '../../kit/coordinator/volume-site.ts'

const site = useVolumeSite()
const { fixture, api, runUntil, volume, findings } = site
const MINUTE_MS = 60_000
const SIX_HOURLY = "{ schedule: '0 */6 * * *' }"
const STOP = '{ claims: [{ name: data, mode: stop }] }'

const context = () => fixture.coordinator.context
const home = () => context().state.clusters.get('home')
const volumes = () => volumesOf(context().state, home())
const count = (kind: string) => fixture.ledger().filter((line) => line.endsWith(kind)).length
const alerts = async () =>
  (await useBackups(fixture).live()).findings.flatMap(({ level, said }) =>
    level === 'asks' && said.code.includes('volume') ? formatMessage(said) : [],
  )

const start = async (settings: string) => {
  await site.apply(`volumeBackups: ${settings}`)
  await runUntil(async () => (await volume()).state === 'saved')
  await site.awaitIdle()
}
const request = () => api('POST /api/v1/clusters/home/volumes/backup', {})
/** Lets minutes pass, and then the seconds after which an exceeded limit is enforced. */
const pass = async (minutes: number) => {
  for (const ms of [0, minutes * MINUTE_MS, 3000]) {
    fixture.coordinator.clock.advance(ms)
    let rounds = 0
    await runUntil(() => (rounds += 1) > 2)
  }
}
/** Starts a backup in which steps of one kind report `detail`, and never end. */
const hangIn = async (kind: string, detail = () => '0 MB') => {
  site.hanging = { kind, detail }
  const before = count(kind)
  await request()
  await runUntil(() => count(kind) > before)
}

it('a backup without progress is ended after 30 minutes, alerts, and is tried again', async () => {
  await start('true')
  await hangIn('volume.backup')
  await pass(29)
  expect(await findings()).toEqual([])
  await pass(1)
  expect(await alerts()).toEqual([
    expect.stringContaining('its backup on node-2 made no progress for 30 min'),
  ])
  site.hanging = null
  await site.nextBackup(MINUTE_MS)
  expect(await findings()).toEqual([])
})

it('a slow backup that makes progress goes on for hours', async () => {
  await start(SIX_HOURLY)
  await hangIn('volume.backup', () => `${String(context().now())} MB`)
  for (let step = 0; step < 6; step += 1) await pass(29)
  expect([(await volume()).progress, await findings()]).toEqual([expect.stringMatching(/MB$/), []])
})

const advancing = () => String(context().now())

it.each([
  { how: 'hangs', spec: STOP, detail: () => '0 MB', minutes: 10, text: 'made no progress for 10 min' },
  { how: 'is slow', spec: STOP, detail: advancing, minutes: 30, text: 'its workload stopped for 30 min' },
  {
    how: 'is slower than the spec allows',
    spec: STOP.replace('stop', 'stop, maxStopMinutes: 3'),
    detail: advancing,
    minutes: 3,
    text: 'its workload stopped for 3 min',
  },
])(
  'a workload whose backup $how is started again, and stays up until the next is due',
  async ({ spec, detail, minutes, text }) => {
    await start(spec.replace('{ claims', '{ schedule: "0 0 1 1 *", claims'))
    await hangIn('volume.backup', detail)
    await pass(minutes - 1)
    expect(count('workload.start')).toBe(1)
    await pass(1)
    await runUntil(() => count('workload.start') === 2)
    expect(await alerts()).toEqual([expect.stringContaining(text)])
    await pass(120)
    await site.awaitIdle()
    expect([count('workload.stop'), (await volume()).backups.length]).toEqual([2, 1])
  },
)

it.each([
  {
    how: 'hangs',
    option: '',
    detail: () => '0 MB',
    minutes: 10,
    text: /made no progress for 10 min.*--max-stop 30m/,
  },
  { how: 'is slow', option: '', detail: advancing, minutes: 30, text: /stopped for 30 min.*--max-stop 120m/ },
  {
    how: 'exceeds its own limit',
    option: ' --max-stop 3m',
    detail: advancing,
    minutes: 3,
    text: /stopped for 3 min/,
  },
])(
  'a workload whose move $how is started again on its old volume',
  async ({ option, detail, minutes, text }) => {
    await start('true')
    site.before = ({ kind }) => {
      if (kind.startsWith('workload.')) site.hasStopped = kind === 'workload.stop'
      if (kind === 'workload.stop') site.hanging = { kind: 'volume.backup', detail }
    }
    expect(await site.drover(`volume move home shop/data --onto node-1 --yes${option}`)).toMatchObject({
      code: 0,
    })
    await runUntil(() => count('volume.backup') === 3)
    await pass(minutes - 1)
    expect(site.hasStopped).toBe(true)
    await pass(1)
    await runUntil(() => !site.hasStopped)
    const status = (await site.drover('status home')).out.replaceAll(/\s+/g, ' ')
    expect([status, count('volume.bind')]).toEqual([expect.stringMatching(text), 0])
    site.hanging = null
    site.before = () => undefined
    await site.awaitIdle()
    const [, command] = /To try again: drover (.*?--max-stop \d+m)/.exec(status)
    expect(await site.drover(`${command} --yes`)).toMatchObject({ code: 0 })
    await runUntil(() => count('volume.bind') === 1)
  },
)

it('a workload is started again when the coordinator restarts while its backup hangs', async () => {
  await start(STOP)
  await hangIn('volume.backup')
  site.hasStopped = true
  await site.restart(restartCoordinatorWith)
  await runUntil(() => count('workload.start') > 1)
  expect((await volume()).state).toBe('saved')
})

it('a copy without progress is ended, alerts, and is tried again', async () => {
  await start('true')
  await hangIn('volume.copy')
  await pass(30)
  expect(await alerts()).toContainEqual(
    expect.stringContaining('no copy on node-2: the copy made no progress'),
  )
  site.hanging = null
  fixture.coordinator.clock.advance(MINUTE_MS)
  await site.awaitCopies()
  expect(await findings()).toEqual([])
})

it('a check that hangs lets other clusters go first, is ended, and alerts while backups go on', async () => {
  await start(SIX_HOURLY)
  const program = await findOwnRestic(context())
  const working = readFileSync(program)
  writeFileSync(program, '#!/bin/sh\nexec sleep 100\n'.padEnd(statSync(program).size))
  await site.backUp()
  await runUntil(() => [...volumes().watches].some(({ name, steps }) => name.includes('check') && steps > 0))
  const mayOthersCheck = () =>
    volumeInputOf(context(), { ...home(), uid: 'other', name: 'other' }, []).may.maintain
  expect(mayOthersCheck()).toBe(false)
  await pass(2)
  expect(mayOthersCheck()).toBe(true)
  await pass(28)
  await runUntil(() => volumes().maintenanceFailure)
  expect(await alerts()).toEqual([
    expect.stringContaining('restic check on the coordinator made no progress'),
  ])
  expect((await site.backUp()).backups).toHaveLength(3)
  writeFileSync(program, working)
  fixture.coordinator.clock.advance(MINUTE_MS)
  await runUntil(async () => (await findings()).length === 0)
})
