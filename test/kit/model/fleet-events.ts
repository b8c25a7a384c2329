// What happens to shops that each have one box, and share a template.
import { restartCoordinatorWith } from '../coordinator/restore-backup.ts'
import { LIFE_EVENTS } from './life-events.ts'
import { boot } from './machine.ts'
import type { Layout, ModelSite } from './site.ts'
import {
  FIRST_BAD_CHANGE,
  FIRST_CHANGE,
  FIRST_LATE_CHANGE,
  FIRST_VERSION,
  HOUR,
  MINUTE,
  SNAPSHOTS,
} from './specs.ts'
import { type Action, all, type FleetChange, type Turn } from './turn.ts'

const ADDON_STAGES = [
  'addons: [{ name: till, manifest: "{ apiVersion: v1, kind: ConfigMap, metadata: { name: till } }" }]',
  'addons: [{ name: till, managed: false }]',
  '',
]

type Revision = Pick<FleetChange, 'change' | 'addonStage'>

const applyArguments = (site: ModelSite, { change, addonStage }: Revision): string[] => {
  const text = `template: shops
select: { role: shop }
cluster: \${label:site}
k3s: { version: ${FIRST_VERSION} }
offlineAlertAfter: 16h
snapshots: { schedule: '${SNAPSHOTS.cron}', keep: ${String(SNAPSHOTS.keep)} }
options: { kubelet-arg: [max-pods=${String(change)}] }
${ADDON_STAGES[addonStage] ?? ''}
`
  return ['apply', '-f', site.writeSpec('shops', text), '--yes']
}

export const fleetLayout = (shops: number, admitted = shops): Layout => ({
  places: Array.from({ length: shops }, (_, at) => ({
    name: `box-${String(at + 1)}`,
    ip: `10.${String(1 + (at >> 7))}.${String(at % 128)}.11`,
    site: `shop-${String(at + 1)}`,
    role: 'shop',
  })),
  createClusters: async (site) => {
    await site.must(...applyArguments(site, { change: FIRST_CHANGE, addonStage: 0 }))
    for (const { name } of site.world.machines.slice(0, admitted)) await site.must('approve', 'host', name)
  },
})

export const changeOfCluster = ({ state }: ModelSite, name: string): number =>
  Number(/max-pods=(\d+)/.exec(JSON.stringify(state.clusters.get(name)?.spec ?? null))?.[1] ?? 0)

type Scope = Pick<Turn, 'site' | 'memory'>

/** Returns the ID of the rollout, or null if the template was refused or changes nothing. */
const approveRevision = async (site: ModelSite, revision: Revision): Promise<string | null> => {
  const { code, out } = await site.cli(...applyArguments(site, revision))
  return code === 0 ? (/ro-\w{16}/.exec(out)?.[0] ?? null) : null
}

const FIRST_CHANGE_OF = { good: 0, 'hand-over': 0, late: FIRST_LATE_CHANGE, bad: FIRST_BAD_CHANGE }

export const changeTemplate = async (
  { site, memory }: Scope,
  kind: keyof typeof FIRST_CHANGE_OF,
): Promise<void> => {
  const revision = {
    change: (memory.counter += 1) + FIRST_CHANGE_OF[kind],
    addonStage: (memory.fleetChanges.at(-1)?.addonStage ?? 0) + (kind === 'hand-over' ? 1 : 0),
  }
  const rollout = await approveRevision(site, revision)
  if (rollout !== null)
    memory.fleetChanges.push({ ...revision, rollout, withdrawnFrom: null, hasComeThrough: false })
}

/** CI applies the same file with each of its runs. */
const applyAgain: Action = async ({ site, memory }) => {
  const last = memory.fleetChanges.at(-1)
  const rollout = last === undefined ? null : await approveRevision(site, last)
  if (last === undefined || rollout === null) return
  // A cancelled revision has lost its proof, and must come through again.
  last.hasComeThrough &&= last.withdrawnFrom === null
  Object.assign(last, { rollout, withdrawnFrom: null })
}

export const cancelChange = async ({ site, memory }: Scope): Promise<void> => {
  const last = memory.fleetChanges.at(-1)
  if (last === undefined || (await site.cli('rollout', 'cancel', last.rollout)).code !== 0) return
  last.withdrawnFrom ??= [...site.state.clusters.keys()].filter(
    (name) => changeOfCluster(site, name) !== last.change,
  )
}

/** The step's number decides how far a run gets before the next event. */
const someTicks: Action = async ({ site, member }) => {
  for (let ticks = 0; ticks < 2 * member; ticks += 1) await site.tick()
}

const tick: Action = ({ site }) => site.tick()

export const openAll = async ({ site }: Scope): Promise<void> => {
  for (const machine of site.world.machines) boot(Object.assign(machine, { isLinkDown: false }), site.now)
  await site.tick()
}

/** Switches off the boxes that are in the middle of a run, or of their wave's waiting time. */
const unplugChanging: Action = async ({ site }) => {
  const watched = [...site.state.rollouts.values()]
    .flatMap(({ items }) => items)
    .filter(({ state }) => ['running', 'verifying', 'watching'].includes(state))
  for (const machine of site.world.machines)
    if (
      site.state.runs.get(machine.site)?.endedAt === null ||
      watched.some(({ name }) => name === machine.site)
    )
      machine.power = 'off'
}

const closeOthers: Action = async ({ site, cluster }) => {
  for (const machine of site.world.machines) if (machine.site !== cluster) machine.power = 'off'
}

const rebootOpen: Action = async ({ site }) => {
  const open = site.world.machines.filter(({ power }) => power === 'on')
  for (const machine of open) machine.power = 'off'
  await site.tick()
  for (const machine of open) boot(machine, site.now)
}

const admitNext: Action = async ({ site }) => {
  const next = site.world.machines.find(
    ({ id, site: shop }) =>
      !site.state.clusters.has(shop) && site.state.hosts.get(id)?.admittedBy === undefined,
  )
  if (next !== undefined) await site.must('approve', 'host', next.name)
}

export const FLEET_EVENTS = {
  'good-revision': all((turn) => changeTemplate(turn, 'good'), someTicks),
  'bad-revision': all((turn) => changeTemplate(turn, 'bad'), someTicks),
  'late-revision': all((turn) => changeTemplate(turn, 'late'), someTicks),
  'break-workload': all(async ({ site, cluster }) => {
    for (const machine of site.siteOf(cluster).machines.filter((one) => !one.hasBrokenWorkload))
      Object.assign(machine, {
        hasBrokenWorkload: true,
        brokeAfterChange: machine.startedChange !== FIRST_CHANGE,
      })
  }, someTicks),
  'reboot-open': all(rebootOpen, ({ site }) => site.pass(20 * MINUTE)),
  'hand-over': all((turn) => changeTemplate(turn, 'hand-over'), someTicks),
  'same-revision': all(applyAgain, someTicks),
  'cancel-revision': cancelChange,
  admit: all(admitNext, someTicks),
  close: LIFE_EVENTS['power-cut'],
  open: all(LIFE_EVENTS['power-on'], someTicks),
  'close-others': all(closeOthers, tick),
  'open-all': all(openAll, someTicks),
  unplug: all(unplugChanging, tick),
  'line-down': all(
    async ({ site, cluster }) => Object.assign(site.siteOf(cluster).machines[0] ?? {}, { isLinkDown: true }),
    tick,
  ),
  'next-wave': all(({ site }) => site.pass(2.5 * MINUTE), someTicks),
  afternoon: ({ site }) => site.pass(3 * HOUR),
  night: ({ site }) => site.pass(12 * HOUR),
  restart: ({ site }) => site.restartWith(restartCoordinatorWith),
} satisfies Readonly<Record<string, Action>>
