// What happens to a cluster over the years, apart from changes of its spec.
import { restartCoordinatorWith } from '../coordinator/restore-backup.ts'
import type { K3sCluster } from './k3s-cluster.ts'
import { boot, type Machine } from './machine.ts'
import { DAY, HOUR, MINUTE, nextPatchOf } from './specs.ts'
import { type Action, all, machineOf, planAndApprove, runForAWhile, type Turn } from './turn.ts'
import { scale } from './volume.ts'

const DEADLINE_MINUTES = 5

const tick: Action = ({ site }) => site.tick()
const pass =
  (ms: number): Action =>
  ({ site }) =>
    site.pass(ms)

type Change = (machine: Machine, turn: Turn) => unknown

const onMachine = (change: Change): Action => all(async (turn) => change(machineOf(turn), turn), tick)

const onAllMachines = (change: Change): Action =>
  all(async (turn) => {
    for (const machine of turn.site.siteOf(turn.cluster).machines) change(machine, turn)
  }, tick)

const cutPower: Change = (machine) => {
  if (machine.power !== 'lost') Object.assign(machine, { power: 'off', isHung: false })
}
const turnOn: Change = (machine, { site }) => boot(machine, site.now)

const obstruct =
  (obstacle: Parameters<K3sCluster['obstacles']['add']>[0]): Action =>
  async ({ site, cluster }) =>
    site.world.k3s[cluster].obstacles.add(obstacle)

/** A machine on which k3s hasn't run has none. */
const expireCertificatesIn = (ms: number): Action =>
  onAllMachines((machine, { site }) => machine.starts > 0 && (machine.certificatesEndAt = site.now + ms))

const replaceRouter: Action = async ({ site, memory, cluster }) => {
  const lan = `192.168.${String((memory.counter += 1))}`
  site.lans[cluster] = lan
  for (const machine of site.siteOf(cluster).machines) machine.ip = machine.ip.replace(/.*(?=\.)/, lan)
  await site.tick()
}

const approveShutdown: Action = async ({ site, memory, cluster }) => {
  const connected = site.membersOf(cluster).filter(({ id }) => site.coordinator.hub.session(id) !== undefined)
  const isUndisturbed =
    // The status shows a jump of the clock only after the next heartbeat.
    site.coordinator.clock.wallTime() === site.now &&
    (await site.cli('status', cluster)).out.startsWith(`${cluster} is healthy`) &&
    !(await site.hasAlert(cluster)) &&
    site.membersOf(cluster).every((one) => connected.includes(one) && !one.ignoresPowerOff)
  const deadline = site.now + DEADLINE_MINUTES * MINUTE
  const { code, out, err } = await site.cli(
    'shutdown',
    cluster,
    '--yes',
    '--deadline',
    `${String(DEADLINE_MINUTES)}m`,
  )
  if (connected.length === 0) return
  if (code !== 0) memory.refusals.push(`the shutdown of ${cluster} was refused: ${out}${err}`)
  const boots = new Map(connected.map((machine) => [machine, machine.boots]))
  memory.shutdowns.set(cluster, {
    run: site.state.runs.get(cluster)?.id ?? '',
    deadline,
    boots,
    off: site.membersOf(cluster).filter(({ power }) => power === 'off'),
    isUndisturbed,
  })
}

const beginShutdown = all(approveShutdown, tick)

/** The coordinator runs on a member, so it is off too, until that member is turned on a day later. */
const shutDownWithCoordinator: Action = async (turn) => {
  const { site } = turn
  const machine = machineOf(turn)
  const isOn = (): boolean => machine.power === 'on'
  if (!isOn() || machine.isLinkDown) return
  await approveShutdown(turn)
  // The coordinator's real location would also change the firewall's rules.
  for (const { kind, params } of site.state.requests.values())
    if (kind === 'shutdown' && params.hosts.includes(machine.id))
      Object.assign(params, { last: [machine.id] })
  const end = site.now + (DEADLINE_MINUTES + 1) * MINUTE
  while (isOn() && site.now < end) await site.tick(10_000)
  if (isOn()) return
  await site.restartWith(async () => {
    await restartCoordinatorWith(site, () => site.coordinator.clock.advance(DAY))
    boot(machine, site.now)
  })
}

const request =
  (path: string): Action =>
  async ({ site, memory, cluster }) => {
    const isScheduled = site.isWaitingForWindow(cluster)
    const { status, text } = await site.api(`POST /api/v1/clusters/${cluster}/${path}`, {})
    if (isScheduled && status === 409 && /\ba run\b|\brun run-/.test(text))
      memory.refusals.push(`a run that only waits for its window blocks ${path}: ${text}`)
    await site.tick()
  }

const declareOff: Action = (turn) =>
  turn.site.api(`POST /api/v1/hosts/${machineOf(turn).name}/declare-off`, {})

const startVolumeRun = async (turn: Turn, path: string, body: object): Promise<void> => {
  const plan = await planAndApprove(turn.site, `clusters/edge/volumes/${path}`, body)
  if (plan === null) return
  if (plan.includes('shop/data gets its data of')) turn.site.namedLosses.add('shop/data')
  await runForAWhile(turn)
}

export const LIFE_EVENTS = {
  off: onMachine(cutPower),
  hang: onMachine(
    (machine) => machine.power === 'on' && Object.assign(machine, { power: 'off', isHung: true }),
  ),
  on: onMachine(turnOn),
  'power-cut': onAllMachines(cutPower),
  'power-on': onAllMachines(turnOn),
  'link-down': onMachine((machine) => (machine.isLinkDown = true)),
  partition: onMachine((machine) => (machine.isPartitioned = true)),
  'links-up': onAllMachines((machine) => Object.assign(machine, { isLinkDown: false, isPartitioned: false })),
  'failing-steps': onMachine((machine, { member }) => (machine.failingSteps = 1 + Math.abs(member))),
  'slow-steps': onMachine((machine, { site }) => (machine.slowUntil = site.now + 3 * MINUTE)),
  lease: onMachine((machine, { site, memory }) => {
    machine.ip = `${site.lans[machine.site]}.${String((memory.counter += 1) - 50)}`
  }),
  router: replaceRouter,
  'begin-shutdown': beginShutdown,
  shutdown: all(beginShutdown, pass((DEADLINE_MINUTES + 1) * MINUTE)),
  'shutdown-with-coordinator': shutDownWithCoordinator,
  'ignore-poweroff': onMachine((machine) => (machine.ignoresPowerOff = true)),
  'patch-release': async ({ site: { world } }) =>
    (world.upstream.newest = nextPatchOf(world.upstream.newest)),
  'pulls-fail': onAllMachines((machine) => (machine.failsPulls = true)),
  'downloads-fail': obstruct('downloads'),
  'new-releases-fail': obstruct('new-releases'),
  'drains-fail': obstruct('drains'),
  'os-updates-fail': onMachine((machine) => (machine.failsOsUpdates = true)),
  'new-kernel': onAllMachines((machine) => (machine.hasNewKernel = true)),
  // The OS updates, automatic patches, renewals and approved upgrades begin then.
  'window-opens': ({ site }) => site.pass((site.windowOpensAt ?? site.now) - site.now + 15_000),
  window: ({ site }) => site.pass((site.windowOpensAt ?? site.now) - site.now + HOUR),
  hour: pass(HOUR),
  days: pass(4 * DAY),
  'backup-day': ({ site }) => site.pass(site.nextBackupAt - site.now + 2 * HOUR),
  snapshot: request('snapshots'),
  drill: request('drills'),
  'volume-backup': request('volumes/backup'),
  'declare-off': all(onMachine(cutPower), pass(2 * MINUTE), declareOff, tick),
  'volume-move': (turn) => startVolumeRun(turn, 'move', { claims: ['shop/data'] }),
  'restore-lost': (turn) => startVolumeRun(turn, 'restore', { lost: true }),
  'scale-up': async ({ site }) => scale(site.world.k3s.edge.volume, false),
  'certificates-expire': expireCertificatesIn(60 * DAY),
  'certificates-expire-soon': expireCertificatesIn(21 * DAY),
  'clock-ahead': onMachine((machine) => (machine.clockOffsetMs = 2 * DAY)),
  'clock-behind': onMachine((machine) => (machine.clockOffsetMs = -2 * DAY)),
  'coordinator-clock-jumps': async ({ site, member }) =>
    site.coordinator.clock.set(member % 2 === 0 ? DAY : -DAY),
} satisfies Readonly<Record<string, Action>>
