import { appliesSpec } from '../../../packages/coordinator/src/core/run/purpose.ts'
import { readRecipients } from '../../../packages/coordinator/src/store/backups/recovery-keys.ts'
import { restartCoordinatorWith } from '../coordinator/restore-backup.ts'
import type { Machine } from './machine.ts'
import { changeIn } from './promises.ts'
import { CLUSTERS, HOUR, MINUTE, nextPatchOf, type SpecChoices } from './specs.ts'
import { type Action, all, machineOf, runForAWhile, type Turn } from './turn.ts'
import { LIFE_EVENTS } from './life-events.ts'
import { addMachine, RECOVERY_EVENTS } from './recovery-events.ts'
import { REQUEST_EVENTS } from './request-events.ts'

const planWith = async ({ site, memory, cluster }: Turn, choices: Partial<SpecChoices>): Promise<void> => {
  const change = (memory.counter += 1)
  const secret = memory.secrets.get(cluster) ?? null
  const { json, status } = await site.api(`POST /api/v1/clusters/${cluster}/forecast`, {
    spec: site.specOf(cluster, { ...choices, change, hasSecret: secret !== null }),
  })
  if (status < 300)
    memory.plans.push({ id: String(json['id']), cluster, change: `${cluster} ${String(change)}`, secret })
}

const plan: Action = (turn) => planWith(turn, {})

const planUpgrade: Action = (turn) =>
  planWith(turn, { version: nextPatchOf(turn.site.state.clusters.get(turn.cluster)?.spec.k3s.version ?? '') })

const approve = async ({ site, decisions, memory, cluster }: Turn): Promise<void> => {
  const planned = memory.plans.findLast((one) => one.cluster === cluster)
  if (planned === undefined) return
  const { hash } = (await site.api(`GET /api/v1/forecasts/${planned.id}`)).json
  if ((await site.api(`POST /api/v1/forecasts/${planned.id}/approve`, { hash })).status >= 300) return
  decisions.approved.set(planned.change, planned.secret)
  decisions.stopped.delete(planned.change)
}

/** Stops or continues a cluster's last run. Only a user's or a rollout's run of the spec brings a change. */
const control =
  (verb: 'cancel' | 'pause' | 'retry') =>
  async ({ site, decisions, memory, cluster }: Turn): Promise<void> => {
    const run = site.state.runs.get(cluster)
    if (run === undefined || (await site.cli(verb, run.id)).code !== 0) return
    // A shutdown that a person continues has a new deadline.
    if (verb === 'retry' && run.kind === 'shutdown') memory.shutdowns.delete(cluster)
    if (!appliesSpec(run.kind)) return
    const change = changeIn(cluster, site.state.clusters.get(cluster)?.spec)
    if (verb === 'retry') decisions.stopped.delete(change)
    else if (run.kind === 'spec' && /^(?:user|rollout)/.test(run.origin))
      decisions.stopped.set(change, site.now)
  }

const maintain =
  (verb: 'drain' | 'uncordon' | 'reboot') =>
  async (turn: Turn): Promise<void> => {
    const { site } = turn
    await site.cli(verb, machineOf(turn).name, '--yes')
    await site.settle()
  }

const rollOut = async ({ site, decisions, memory }: Turn): Promise<void> => {
  const change = (memory.counter += 1)
  for (const cluster of CLUSTERS)
    site.writeSpec(cluster, site.specOf(cluster, { change, hasSecret: memory.secrets.has(cluster) }))
  const { out } = await site.cli(
    'apply',
    '-f',
    site.folder,
    '--yes',
    '--canary',
    'edge',
    '--wave-wait',
    '10m',
  )
  // The output also names the older rollouts that this one replaces.
  const id = [...site.state.rollouts.keys()].findLast((one) => out.includes(one))
  if (id === undefined) return
  memory.rollouts.set(id, change)
  for (const cluster of CLUSTERS)
    decisions.approved.set(`${cluster} ${String(change)}`, memory.secrets.get(cluster) ?? null)
  await site.tick()
}

const controlRollout =
  (verb: 'cancel' | 'pause' | 'resume') =>
  async ({ site, decisions, memory }: Turn): Promise<void> => {
    const rollout = [...site.state.rollouts.values()].at(-1)
    if (rollout === undefined || (await site.cli('rollout', verb, rollout.id)).code !== 0) return
    const changeOf = (name: string): string => `${name} ${String(memory.rollouts.get(rollout.id))}`
    const unbegun = rollout.items.filter(
      ({ name, run }) =>
        run === null && changeIn(name, site.state.clusters.get(name)?.spec) !== changeOf(name),
    )
    const retried = rollout.items.filter(({ state }) => state === 'failed')
    if (verb === 'resume')
      for (const { name } of [...unbegun, ...retried]) decisions.stopped.delete(changeOf(name))
    else for (const { name } of unbegun) decisions.stopped.set(changeOf(name), site.now)
  }

const setSecret = async ({ site, memory, cluster }: Turn): Promise<void> => {
  const value = `value-${String((memory.counter += 1))}`
  if ((await site.api(`PUT /api/v1/clusters/${cluster}/secrets/key`, { value })).status < 300)
    memory.secrets.set(cluster, value)
}

const deleteSecret = async ({ site, decisions, memory, cluster }: Turn): Promise<void> => {
  if ((await site.api(`DELETE /api/v1/clusters/${cluster}/secrets/key`)).status >= 300) return
  decisions.removedSecrets.add(memory.secrets.get(cluster) ?? '')
  memory.secrets.delete(cluster)
}

const loseHost = async ({ site }: Turn): Promise<void> => {
  const machine = site.membersOf('home').at(-1)
  if (machine !== undefined && site.world.machines.every(({ power }) => power !== 'lost'))
    machine.power = 'lost'
  await site.tick()
}

/** `home` gets three servers, and `edge` another agent. */
const planGrowth: Action = async (turn) => {
  if (turn.cluster === 'home') return planWith(turn, { servers: 3 })
  await addMachine(turn.site, turn.cluster, 'agent')
  return plan(turn)
}

/** `home` keeps one server, and `edge` loses an agent, whose volume moves to another host. */
const planShrinking: Action = async (turn) => {
  const { site, cluster } = turn
  if (cluster === 'home') return planWith(turn, { servers: 1 })
  const agent = site.membersOf(cluster).findLast(({ facts }) => facts.k3s?.role === 'agent')
  if (agent === undefined) return
  await site.cli('label', 'host', agent.name, 'role=none')
  await plan(turn)
}

/** Hosts find the coordinator one by one, so the last may connect when the others are already being moved. */
const moveEarly = all(
  LIFE_EVENTS['link-down'],
  LIFE_EVENTS.router,
  ({ site }) => site.pass(2 * MINUTE),
  plan,
  approve,
  async ({ site, member }) => {
    // The member's number also decides how far the run gets before that host connects.
    for (let ticks = 0; ticks < 3 * member; ticks += 1) await site.tick()
  },
  LIFE_EVENTS['links-up'],
)

/** `edge` gets the machines for it first. */
const planThreeServers: Action = async (turn) => {
  const { site, cluster } = turn
  const isFit = ({ id, power }: Machine): boolean =>
    power !== 'lost' && site.state.hosts.get(id)?.labels['role'] === 'server'
  for (let count = site.siteOf(cluster).machines.filter(isFit).length; count < 3; count += 1)
    await addMachine(site, cluster, 'server')
  await planWith(turn, { servers: 3 })
}

const planBadOption: Action = async (turn) => {
  await plan(turn)
  turn.site.world.k3s[turn.cluster].badChanges.add(turn.memory.counter)
}

const wait: Action = ({ site }) => site.pass(17 * MINUTE)
const upgrade = all(planUpgrade, approve, ({ site }) => site.settle())
const beginUpgrade = all(
  upgrade,
  ({ site }) => site.pass((site.windowOpensAt ?? site.now) - site.now),
  runForAWhile,
)
const beginChange = all(plan, approve, runForAWhile)

/** Each leaves a run that nobody continues. */
const STOPPED_RUNS = {
  'stuck-upgrade': all(
    (turn) => LIFE_EVENTS[turn.member % 3 === 0 ? 'downloads-fail' : 'new-releases-fail'](turn),
    upgrade,
    wait,
  ),
  'stuck-growth': all(LIFE_EVENTS['downloads-fail'], planThreeServers, approve, wait),
  'stuck-shrinking': all(LIFE_EVENTS['drains-fail'], planShrinking, approve, wait),
  'stuck-reboot': all(LIFE_EVENTS['drains-fail'], maintain('reboot'), wait),
  'stuck-os-update': all(LIFE_EVENTS['os-updates-fail'], LIFE_EVENTS.window),
  'bad-option': all(planBadOption, approve, wait),
  'paused-upgrade': all(beginUpgrade, control('pause')),
  'cancelled-upgrade': all(beginUpgrade, control('cancel')),
  'paused-change': all(beginChange, control('pause')),
  'cancelled-change': all(beginChange, control('cancel')),
}

/** What can happen. An action that the coordinator refuses does nothing. */
export const ACTIONS = {
  plan,
  approve,
  apply: all(plan, approve),
  cancel: control('cancel'),
  pause: control('pause'),
  retry: control('retry'),
  drain: maintain('drain'),
  uncordon: maintain('uncordon'),
  reboot: maintain('reboot'),
  tick: ({ site }) => site.tick(),
  // Longer than a rollout waits between its waves.
  wait,
  upgrade,
  renewal: all(LIFE_EVENTS['certificates-expire'], LIFE_EVENTS.window),
  'early-move': moveEarly,
  grow: all(planGrowth, approve, runForAWhile),
  shrink: all(planShrinking, approve, runForAWhile),
  'lose-host': loseHost,
  repair: all(loseHost, ({ site }) => site.pass(2 * HOUR)),
  rollout: rollOut,
  canary: all(rollOut, ({ site }) => site.settle()),
  'cancel-rollout': controlRollout('cancel'),
  'pause-rollout': controlRollout('pause'),
  'resume-rollout': controlRollout('resume'),
  'set-secret': setSecret,
  'delete-secret': deleteSecret,
  'replace-key': async ({ site, decisions }) => {
    const [old] = await readRecipients(site.coordinator.context.db)
    await site.api('POST /api/v1/recovery-keys', {})
    if (old !== undefined && (await site.api(`DELETE /api/v1/recovery-keys/${old}`)).status < 300)
      decisions.removedKeys.add(old)
  },
  // A standby starts in the same way, on the same data.
  takeover: ({ site }) => site.restartWith(restartCoordinatorWith),
  ...STOPPED_RUNS,
  ...LIFE_EVENTS,
  ...RECOVERY_EVENTS,
  ...REQUEST_EVENTS,
} satisfies Readonly<Record<string, Action>>

export type ActionName = keyof typeof ACTIONS
