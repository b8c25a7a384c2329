// What must hold whatever happens to the machines. `promises.ts` has what must hold of people's decisions.
import { formatMessage } from '@drover/protocol'
import { buildSummaries, utcTimeFormatter } from '@drover/protocol/summary'
import { rulesetAllows } from '@drover/protocol/firewall'
import { volumeStatesOf } from '../../../packages/coordinator/src/backups/volumes/volume-state.ts'
import { isSnapshotFutureDated } from '../../../packages/coordinator/src/core/backups/retention.ts'
import { overviewFeedOf } from '../../../packages/coordinator/src/health/overview/feed.ts'
import { harming } from './harm.ts'
import { isConnected, type Machine } from './machine.ts'
import { createAdviceCheck } from './needless-loss.ts'
import type { ModelSite } from './site.ts'
import { CLUSTERS, type ClusterName, DAY, MINUTE } from './specs.ts'
import type { Memory, Shutdown } from './turn.ts'
import { createUpkeepChecks } from './upkeep-promises.ts'
import { createEffectCheck } from './effect-promises.ts'

type Check = () => Promise<string | null> | string | null

/** Reports a fault only once it has lasted for this long while the coordinator ran, and for some ticks. */
const lasting = (site: ModelSite, ms: number, check: Check): Check => {
  let first: { readonly fault: string; readonly at: number; ticks: number } | null = null
  return async () => {
    const fault = await check()
    if (fault !== first?.fault) first = fault === null ? null : { fault, at: site.now, ticks: 0 }
    if (first === null) return null
    const since = Math.max(first.at, site.coordinator.context.startedAt)
    return (first.ticks += 1) > 4 && site.now - since >= ms ? fault : null
  }
}

const admitsAdmin = ({ lans }: ModelSite, { committedRules: rules, site }: Machine, port: number): boolean =>
  rules === null ||
  rulesetAllows({ ...rules, nodes: [], servers: [] }, { from: `${lans[site]}.200`, proto: 'tcp', port }) ||
  // The rules admit the admins of whichever private network the host has moved to.
  rules.plannedNetworks?.includes(`${lans[site]}.0/24`) === false

const checkAdminAccess = (site: ModelSite): string | null => {
  const closed = CLUSTERS.flatMap((name) => site.membersOf(name)).find((one) => !admitsAdmin(site, one, 22))
  return closed === undefined ? null : harming('down', `the admins can't reach SSH on ${closed.name}`)
}

const checkLosses = ({ losses, namedLosses }: ModelSite): string | null => {
  const unnamed = losses.find((data) => !namedLosses.has(data))
  return unnamed === undefined ? null : harming('data', `lost without a warning: ${unnamed}`)
}

const IMPOSSIBLE_COUNT = /(?<![\w.:+-])-\d|\bof (?:its|the) 0\b|\b1 servers|NaN|Infinity|undefined/

const hasImpossibleCount = (text: string): boolean =>
  IMPOSSIBLE_COUNT.test(text) ||
  [...text.matchAll(/(\d+) of (?:its |the )?(\d+)\b/g)].some(([, part, all]) => Number(part) > Number(all))

const checkMessages = async ({ coordinator: { context }, state, now }: ModelSite): Promise<string | null> => {
  // The messages change only when they are evaluated.
  if (state.tasks.get('evaluate-conditions')?.lastRun?.at !== now) return null
  const overview = await overviewFeedOf(context).current()
  const texts = [
    ...buildSummaries(overview, { clock: utcTimeFormatter(now) }, now).flatMap((one) => [
      one.sentence,
      ...one.lines,
    ]),
    ...overview.clusters.flatMap(({ findings, waits, conditions = [] }) => [
      ...findings.map(({ said }) => formatMessage(said)),
      ...waits.map(({ reason }) => formatMessage(reason)),
      ...conditions.map(({ message }) => message),
    ]),
  ]
  const wrong = texts.find(hasImpossibleCount)
  return wrong === undefined ? null : `a message has an impossible count: ${wrong}`
}

type Backup = { readonly series: string; readonly day: number }

/** Returns the day on which each backup was stored, or null while the coordinator hasn't read them all. */
const backupsOf = ({ state }: ModelSite): readonly Backup[] | null => {
  const volumes = [...volumeStatesOf(state).values()].filter(({ repository }) => repository !== null)
  if (volumes.some(({ backups }) => backups === null)) return null
  return [
    // A backup from a clock that was ahead stays only until others have followed it.
    ...[...state.backups.values()]
      .filter(({ snapshot, since }) => !isSnapshotFutureDated(snapshot, since))
      .map(({ snapshot, since }) => ({ series: snapshot.cluster, at: since })),
    ...volumes
      .flatMap(({ backups }) => [...(backups ?? [])])
      .flatMap(([series, all]) => all.map(({ at }) => ({ series, at }))),
  ].map(({ series, at }) => ({ series, day: Math.floor(at / DAY) }))
}

/** Whatever follows it, one backup of each day stays for a week. */
const createBackupCheck = (site: ModelSite): Check => {
  let before: readonly Backup[] = []
  return () => {
    const left = backupsOf(site) ?? before
    const isLeft = ({ series, day }: Backup): boolean =>
      left.some((one) => one.series === series && one.day === day)
    const early = before.find((backup) => Math.floor(site.now / DAY) - backup.day < 7 && !isLeft(backup))
    before = left
    return early === undefined
      ? null
      : harming('data', `a day's last backup of ${early.series} went within a week`)
  }
}

const isStoppedByPerson = ({ state }: ModelSite, name: ClusterName, id: string): boolean => {
  const run = state.runs.get(name)
  return run?.id === id && (run.state.kind === 'cancelled' || run.state.kind === 'paused')
}

const isPowerBack = ({ boots, off }: Shutdown): boolean =>
  [...boots].some(([one, at]) => one.boots !== at) || off.some(({ power }) => power === 'on')

const createShutdownChecks = (
  site: ModelSite,
  { shutdowns }: Memory,
  name: ClusterName,
): readonly Check[] => {
  const excused = new Set<Shutdown>()
  const findSilentStayer = async (): Promise<string | null> => {
    const shutdown = shutdowns.get(name)
    if (shutdown === undefined || excused.has(shutdown)) return null
    const { run, deadline, boots } = shutdown
    // After its start, the coordinator sends no alert while hosts may still be reconnecting.
    const isLate = site.now >= Math.max(deadline, site.coordinator.context.startedAt + 2 * MINUTE)
    if (
      isPowerBack(shutdown) ||
      isStoppedByPerson(site, name, run) ||
      (isLate && (await site.hasAlert(name)))
    )
      excused.add(shutdown)
    const on = isLate ? site.membersOf(name).find((one) => boots.has(one) && isConnected(one)) : undefined
    return on === undefined ? null : `${on.name} has stayed on after a shutdown, with no alert`
  }
  const findLatePowerOff = (): string | null => {
    const { deadline = Infinity } = shutdowns.get(name) ?? {}
    const isLate = ({ ledger }: Machine): boolean =>
      ledger.some(
        ({ params, createdAt }) => createdAt > deadline + MINUTE && 'powerOff' in (params as object),
      )
    const late = site.siteOf(name).machines.find(isLate)
    return late === undefined ? null : `${late.name} got a poweroff after the shutdown's deadline`
  }
  const findAlertWhileOff = async (): Promise<string | null> => {
    const { boots = new Map<Machine, number>(), isUndisturbed = false } = shutdowns.get(name) ?? {}
    const isOff = [...boots].every(([one, at]) => one.boots === at && one.power === 'off')
    return isUndisturbed && isOff && (await site.hasAlert(name))
      ? `${name} has an alert while it is shut down`
      : null
  }
  return [lasting(site, 3 * MINUTE, findSilentStayer), findLatePowerOff, findAlertWhileOff]
}

/** Returns a function that describes the first broken promise, or returns null. Call it after each tick. */
export const createLifeCheck = (site: ModelSite, memory: Memory): (() => Promise<string | null>) => {
  const checks: readonly Check[] = [
    () => memory.refusals[0] ?? null,
    () => (memory.isTyping ? null : checkLosses(site)),
    () => checkAdminAccess(site),
    () => checkMessages(site),
    createBackupCheck(site),
    createEffectCheck(site),
    ...CLUSTERS.filter((name) => name in site.world.k3s).flatMap((name) => [
      ...createUpkeepChecks(site, name),
      createAdviceCheck(site, name),
      ...createShutdownChecks(site, memory, name),
    ]),
  ]
  return async () => {
    for (const check of checks) {
      const broken = await check()
      if (broken !== null) return broken
    }
    return null
  }
}
