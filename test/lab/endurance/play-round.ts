import { setTimeout as delay } from 'node:timers/promises'
import { findPrintedCommands, splitAdvice } from '../../kit/printed-commands.ts'
import { checkAnswers, checkApplications } from '../applications/check.ts'
import type { Host } from '../host.ts'
import type { Round } from './draw.ts'
import { EVENTS, RESTORES_AND_MOVES } from './events.ts'
import { findHiddenOutages, type Order } from './promises.ts'
import { log, type Site } from './site.ts'

const OVERLAP_AFTER_MS = 15_000
const POLL_MS = 10_000
/** The admin follows advice that has stood for this long. */
const PATIENCE_MS = 150_000
const RECOVERY_LIMIT_MS = 900_000
const MAX_COMMANDS = 3
const STEADY_ORDERS = 10
/** A year's faults within an hour make hosts count as flapping, which is true and ends by itself. */
const FLAPPING = /^.*disconnected \d+ times within an hour/
/** All hosts are on when the admin reads the status. */
const GIVES_UP_A_HOST = /replace host|declare-off|--without/

const readStatus = async ({ tour, seen }: Site): Promise<string> => {
  const askedAt = Date.now()
  const status = await tour.type('drover status 2>&1 || true')
  if (/^home is healthy/m.test(status)) seen.healthyAt.push(askedAt)
  return status
}

const isServing = ({ seen }: Site, since: number): boolean =>
  seen.orders.slice(-STEADY_ORDERS).filter(({ at, isAcknowledged }) => isAcknowledged && at > since)
    .length === STEADY_ORDERS

const isHealthy = async ({ tour }: Site, status: string): Promise<boolean> => {
  if (!FLAPPING.test(status)) return status.startsWith('home is healthy')
  const conditions = (await tour.type('drover get conditions')).split('\n')
  return conditions.every((line) => !/ (?:False|Unknown) /.test(line) || FLAPPING.test(line))
}

/** Waits until the cluster is healthy and the application answers. Returns the commands that it took. */
export const recover = async (site: Site): Promise<readonly string[]> => {
  const began = Date.now()
  const typed: string[] = []
  let advice: { readonly command?: string | undefined; readonly since: number } = { since: began }
  for (let shown = ''; Date.now() - began < RECOVERY_LIMIT_MS; await delay(POLL_MS)) {
    const status = await readStatus(site)
    const [headline = ''] = status.split('\n')
    if (headline !== shown) log(`status: ${headline}`)
    shown = headline
    if (isServing(site, began) && (await isHealthy(site, status))) return typed
    const command = splitAdvice(status)
      .flatMap(findPrintedCommands)
      .find((one) => !GIVES_UP_A_HOST.test(one))
    if (command !== advice.command) advice = { command, since: Date.now() }
    if (command === undefined || Date.now() - advice.since < PATIENCE_MS) continue
    if (typed.length === MAX_COMMANDS) break
    typed.push(command)
    await site.type(command)
    advice = { since: Date.now() }
  }
  throw new Error(`the cluster or the application hasn't recovered, after ${String(typed.length)} commands`)
}

/** A command may fail when a fault interrupts it. The status must then say how to go on. */
const runEvents = async (site: Site, round: Round): Promise<void> => {
  const results = await Promise.allSettled(
    round.map(async ({ name, server }, index) => {
      await delay(index * OVERLAP_AFTER_MS)
      const host = site.servers[server - 1] as Host
      log(`event: ${name} (${host.name})`)
      await EVENTS[name](site, host)
    }),
  )
  for (const result of results) {
    if (result.status === 'fulfilled') continue
    const error = result.reason as Error
    if (round.length === 1 || !/^drover .*\nended with/.test(error.message)) throw error
    log(`interrupted: ${error.message.slice(-600)}`)
  }
}

/** Reads the status while the application fails, as an admin would. */
const watchStatusDuring = async (site: Site, work: Promise<void>): Promise<void> => {
  const ended = work.then(() => true)
  while (!(await Promise.race([ended, delay(POLL_MS, false)])))
    if (!isServing(site, 0)) await readStatus(site)
}

/** A round of several events may interrupt its command, which then promises nothing. */
const findEarlySuccess = async ({ applications }: Site, round: Round): Promise<readonly string[]> =>
  round.every(({ name }) => RESTORES_AND_MOVES.includes(name))
    ? (await checkAnswers(applications)).map((problem) => `after the command has returned, ${problem}`)
    : []

export type RoundResult = {
  readonly round: Round
  /** From the first event until the cluster has recovered. */
  readonly orders: readonly Order[]
  readonly commands: readonly string[]
  /** The promises that this round has broken. */
  readonly failures: readonly string[]
}

/** Throws if a command fails or the cluster doesn't recover. */
export const playRound = async (
  site: Site,
  round: Round,
  earlier: readonly RoundResult[],
): Promise<RoundResult> => {
  const began = Date.now()
  await watchStatusDuring(site, runEvents(site, round))
  const early = await findEarlySuccess(site, round)
  const commands = await recover(site)
  const orders = site.seen.orders.filter(({ at }) => at >= began)
  const reported = earlier.flatMap((result) => result.failures)
  const failures = [
    ...early,
    ...(await checkApplications(site.applications, site.seen.statedLosses)),
    ...findHiddenOutages(site.seen).filter((failure) => !reported.includes(failure)),
  ]
  return { round, orders, commands, failures }
}
