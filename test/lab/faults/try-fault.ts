import { setTimeout as wait } from 'node:timers/promises'
import type { Condition } from '@drover/protocol'
import {
  CLUSTER,
  failingConditions,
  readConditions,
  readStatusLine,
  runDoctor,
  waitUntilHealthy,
} from '../drover/health.ts'
import type { Site } from '../drover/site.ts'
import { runFaultAction, type Fault, type FaultAction } from './fault.ts'

const DIAGNOSIS_LIMIT_MS = 120_000
const POLL_MS = 3000

/** What Drover said once it named the cause, or when the time was up. */
export type Diagnosis = {
  readonly line: string
  readonly seconds: number
  readonly isCalledHealthy: boolean
  readonly isCauseRight: boolean
  /** The condition that the first line is about. */
  readonly shown: Condition | undefined
  readonly failing: readonly Condition[]
}

const readDiagnosis = async (site: Site, fault: Fault, startedAt: number): Promise<Diagnosis> => {
  const line = await readStatusLine(site)
  const seconds = (performance.now() - startedAt) / 1000
  const conditions = await readConditions(site)
  const failing = failingConditions(conditions)
  // The remedy is left out of the match, because it may mention other causes.
  const [statement = ''] = line.split(/To fix it|Drover can't fix this/)
  const right = fault.cause.test(statement)
    ? failing.find(({ reason }) => fault.reasons.includes(reason))
    : undefined
  return {
    line,
    seconds,
    isCalledHealthy: conditions.healthy || line.includes('is healthy'),
    isCauseRight: right !== undefined,
    shown: right ?? failing.find(({ message }) => line.includes(message)),
    failing,
  }
}

/**
 * Breaks the cluster, and polls `drover status` until its first line has the right cause, for at most the
 * fault's limit. With `hurry`, `drover doctor` spares the wait for the hosts' next checks.
 */
export const injectAndDiagnose = async (site: Site, fault: Fault, hurry = false): Promise<Diagnosis> => {
  await runFaultAction(site, fault, fault.inject)
  const startedAt = performance.now()
  for (;;) {
    await (hurry ? runDoctor(site) : wait(POLL_MS))
    const diagnosis = await readDiagnosis(site, fault, startedAt)
    if (diagnosis.isCauseRight || diagnosis.seconds * 1000 + POLL_MS > (fault.limitMs ?? DIAGNOSIS_LIMIT_MS))
      return diagnosis
  }
}

/** Runs a command as printed, adding only the flags that answer its questions and wait for its run. */
const runPrinted = async (site: Site, command: string): Promise<string> => {
  const args = command.split(' ').slice(1)
  const help = await site.must([...args, '--help'])
  const flags = ['--yes', '--wait'].filter(
    (flag) => new RegExp(`^  (-., )?${flag} `, 'm').test(help) && !args.includes(flag),
  )
  const confirmation = args[0] === 'restore' ? ['--confirm', CLUSTER] : []
  return site.must([...args, ...flags, ...confirmation], { timeoutMs: 420_000 })
}

/**
 * Returns what the operator does by hand: nothing if the command is the whole remedy, and all if there is
 * none.
 */
const manualPartOf = (fault: Fault, remedy: string, command: string | null): FaultAction | undefined => {
  if (command === null) return fault.manual ?? fault.undo
  return remedy === `To fix it, run \`${command}\`.` ? undefined : fault.manual
}

/**
 * Does what the first line says and waits until the cluster is healthy. Returns what it did, and throws if
 * that didn't help.
 */
export const followRemedy = async (site: Site, fault: Fault, { line, shown }: Diagnosis): Promise<string> => {
  if (shown === undefined) throw new Error('the first line names no condition')
  const { remedy, command } = shown
  if (remedy === null || !line.includes(command ?? '')) throw new Error('the first line has no remedy')
  const manual = manualPartOf(fault, remedy, command)
  if (manual !== undefined) await runFaultAction(site, fault, manual)
  const output = command === null ? '' : await runPrinted(site, command)
  await waitUntilHealthy(site).catch((error: unknown) => {
    throw new Error(`${String(error)}\nThe remedy printed:\n${output}`)
  })
  return [manual === undefined ? [] : 'the manual fix', command ?? []].flat().join(', then ')
}

/** Repairs the host without Drover. Returns false if the cluster doesn't become healthy. */
export const undoFault = async (site: Site, fault: Fault): Promise<boolean> => {
  // An action fails if the remedy has already done its work.
  for (const action of [fault.manual, fault.undo, 'restart'])
    if (action !== undefined) await runFaultAction(site, fault, action).catch(() => undefined)
  return waitUntilHealthy(site, 150_000).then(
    () => true,
    () => false,
  )
}
