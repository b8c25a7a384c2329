// A plan says what will happen, and nothing else happens. Both halves are judged by what the machines have, and
// use none of the coordinator's code for effects.
import type { Effect, Order, Plan } from '@drover/protocol'
import { readPlan } from '../../../packages/coordinator/src/store/plans.ts'
import { readRun, type RunRow } from '../../../packages/coordinator/src/store/runs.ts'
import type { Machine } from './machine.ts'
import type { ModelSite } from './site.ts'

/** What a machine or a cluster's volume has, of the things that a plan must announce. */
type State = Readonly<Record<'version' | 'role', string | null>> & {
  readonly ports: readonly string[] | null
}

/** Returns a function that describes the first broken promise since its last call, or returns null. */
export const createEffectCheck = (site: ModelSite): (() => Promise<string | null>) => {
  // A restored database forgets runs, but their steps may still end.
  const approvals = new Map<string, Plan>()
  const judged = new Set([...site.state.runs.values()].map(({ id }) => id))
  const states = new Map(site.world.machines.map((machine) => [machine, stateOf(machine)]))
  const volumes = new Map(Object.entries(site.world.k3s).map(([name, { volume }]) => [name, volume.name]))

  const approvalOf = async (run: string | null | undefined): Promise<Plan | undefined> => {
    const { db } = site.coordinator.context
    const row = run && !approvals.has(run) ? await readRun(db, run) : null
    if (row !== null) approvals.set(row.id, await readPlan(db, row.approvedPlanId ?? row.planId))
    return approvals.get(run ?? '')
  }

  return async () => {
    for (const { id } of site.state.runs.values()) await approvalOf(id)
    const all = [...approvals.values()]

    for (const machine of site.world.machines) {
      const before = states.get(machine) ?? { version: null, role: null, ports: null }
      const now = stateOf(machine)
      states.set(machine, now)
      const causeOf = (...kinds: string[]) => approvalOf(lastOrderOf([machine], kinds)?.run)
      const unplanned =
        (before.version !== now.version && checkVersion(machine, before, await causeOf('k3s.start'))) ||
        (before.role !== now.role && checkRole(machine, await causeOf('k3s.config', 'k3s.uninstall'), all)) ||
        (String(before.ports) !== String(now.ports) &&
          checkPorts(machine, before, await causeOf('firewall.commit')))
      if (unplanned) return `no approved plan said that ${machine.name} ${unplanned}`
    }

    for (const [cluster, { volume }] of Object.entries(site.world.k3s)) {
      if ((volumes.get(cluster) ?? volume.name) === volume.name) continue
      volumes.set(cluster, volume.name)
      const machines = site.world.machines.filter((machine) => machine.site === cluster)
      const order = lastOrderOf(machines, ['volume.bind', 'volume.rebind', 'k3s.restore'])
      if (!allowsNewVolume(order, await approvalOf(order?.run), all))
        return `no approved plan said that shop/data gets another volume on ${volume.node}`
    }

    for (const id of [...approvals.keys()].filter((one) => !judged.has(one))) {
      const run = await readRun(site.coordinator.context.db, id)
      if (run === null || run.state.kind === 'superseded' || run.state.kind === 'done') judged.add(id)
      const missing = run?.state.kind === 'done' ? await findMissingEffect(site, run) : undefined
      if (missing !== undefined) return `a run is done without its effect ${JSON.stringify(missing)}`
    }
    return null
  }
}

const stateOf = ({ facts: { k3s }, committedRules }: Machine): State => ({
  version: k3s?.runs ?? null,
  role: k3s?.role ?? null,
  ports:
    committedRules?.admit.flatMap(({ from, proto, ports }) =>
      ports.map((port) => `${proto.toUpperCase()} ${String(port)} from ${from}`),
    ) ?? null,
})

const lastOrderOf = (machines: readonly Machine[], kinds: readonly string[]): Order | undefined =>
  machines
    .flatMap(({ ledger }) => ledger)
    .filter(({ kind }) => kinds.includes(kind))
    .toSorted((a, b) => a.createdAt - b.createdAt)
    .at(-1)

const effectsOn = ({ id }: Machine, plan: Plan | undefined, ...kinds: Effect['kind'][]): readonly Effect[] =>
  (plan?.effects ?? []).filter(({ kind, host }) => host === id && kinds.includes(kind))

/** An approval covers the same work on a host that has replaced one of its own. */
const isReplacement = ({ id }: Machine, plan: Plan | undefined): plan is Plan =>
  plan !== undefined && !Object.hasOwn(plan.resolved.roles, id)

const checkVersion = (machine: Machine, before: State, plan: Plan | undefined): string | null => {
  const { version } = stateOf(machine)
  // k3s's arrival and removal are changes of a member.
  if (before.version === null || version === null) return null
  // A start that fails goes back to the version before.
  const isNamed = effectsOn(machine, plan, 'k3s-version').some(({ from, to }) => [from, to].includes(version))
  const isSameWork = isReplacement(machine, plan) && plan.spec.k3s.version === version
  return isNamed || isSameWork ? null : `runs k3s ${version} instead of ${before.version}`
}

const checkRole = (machine: Machine, plan: Plan | undefined, all: readonly Plan[]): string | null => {
  const { role } = stateOf(machine)
  if (effectsOn(machine, plan, 'role', 'rejoin').length > 0) return null
  if (role !== null)
    return effectsOn(machine, plan, 'join').some(({ to }) => to === role) ? null : `becomes a k3s ${role}`
  // A host that was given up is cleaned whenever it comes back.
  const isGivenUp = all.some(({ resolved }) => resolved.lost?.[machine.id] !== undefined)
  return isGivenUp || machine.isWipedByHand || effectsOn(machine, plan, 'leave', 'wipe').length > 0
    ? null
    : 'loses its k3s'
}

const checkPorts = (machine: Machine, before: State, plan: Plan | undefined): string | null => {
  if (isReplacement(machine, plan) || effectsOn(machine, plan, 'firewall-on').length > 0) return null
  const old = before.ports ?? []
  const { ports } = stateOf(machine)
  const isNamed = (port: string, kind: Effect['kind']): boolean =>
    effectsOn(machine, plan, kind).some(({ name }) => port.startsWith(`${String(name)} from`))
  const opened = ports?.find((port) => !old.includes(port) && !isNamed(port, 'open-port'))
  const closed = old.find((port) => ports?.includes(port) !== true && !isNamed(port, 'close-port'))
  return (opened && `opens ${opened}`) ?? (closed && `closes ${closed}`) ?? null
}

const allowsNewVolume = (order: Order | undefined, plan: Plan | undefined, all: readonly Plan[]): boolean => {
  const has = (...kinds: Effect['kind'][]): boolean =>
    plan?.effects?.some(({ kind }) => kinds.includes(kind)) ?? false
  if (order?.kind === 'volume.rebind') return has('rebind-volume')
  if (order?.kind === 'k3s.restore') return has('restore-snapshot')
  if ('moves' in Object(order?.params)) return has('move-volume', 'evacuate-and-wipe')
  // Any later run finishes a recovery.
  return has('replace-volume', 'restore-volume') || all.some(({ recovery }) => recovery !== undefined)
}

/** A run that was planned again has its newer plan's work on hosts, but still owes the volumes of the first. */
const findMissingEffect = async (site: ModelSite, run: RunRow): Promise<Effect | undefined> => {
  const { db } = site.coordinator.context
  const { effects = [], resolved } = await readPlan(db, run.planId)
  const { effects: approved = [] } = await readPlan(db, run.approvedPlanId ?? run.planId)
  const skipped = (run.state.kind === 'done' && run.state.left) || []
  const volume = site.world.k3s[run.cluster as keyof typeof site.world.k3s]?.volume
  const isOfRequest = run.kind === 'restore-volumes'

  const isMissingOnHost = ({ kind, host, name, to }: Effect): boolean => {
    const machine = site.world.machines.find(({ id }) => id === host)
    if (machine === undefined || skipped.includes(machine.id) || resolved.lost?.[machine.id]) return false
    const { version, role, ports } = stateOf(machine)
    if (kind === 'k3s-version')
      return version !== effects.findLast((one) => one.kind === kind && one.host === host)?.to
    if (kind === 'join' || kind === 'role') return role !== to
    if (kind === 'wipe' || kind === 'evacuate-and-wipe') return role !== null
    return kind === 'open-port' && !ports?.some((port) => port.startsWith(`${String(name)} from`))
  }
  const isMissingOnVolume = ({ kind, from, to }: Effect): boolean => {
    if (kind === 'move-volume') return isOfRequest ? volume?.node !== to : volume?.node === from
    const isRestore = isOfRequest && (kind === 'replace-volume' || kind === 'restore-volume')
    return isRestore && volume?.bindings.some(({ at }) => at >= run.startedAt) !== true
  }
  return effects.find(isMissingOnHost) ?? approved.find(isMissingOnVolume)
}
