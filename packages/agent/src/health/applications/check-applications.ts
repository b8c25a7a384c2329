import { isDeepStrictEqual } from 'node:util'
import { redactSecrets } from '@drover/protocol'
import {
  type ApplicationProblem,
  MAX_APPLICATION_PROBLEMS,
  MAX_PROBLEM_EVIDENCE,
} from '@drover/protocol/health'
import { truncateText } from '../../core/text.ts'
import { readSecretMask } from '../../host/read/secret-mask.ts'
import { type CheckResult, type K3sContext, PASSED } from '../check.ts'
import { createCertificateWatcher } from './watch-certificates.ts'
import { createVolumeWatcher } from './watch-volumes.ts'
import { createWorkloadWatcher } from './watch-workloads.ts'
import type { Watcher } from './watcher.ts'

/** Rounds are about 15 s apart, so these are every second, fourth and twelfth round. */
const INTERVALS_MS = { short: 25_000, medium: 55_000, long: 175_000 }
/** The fact must fit into one message with all others. */
const MAX_FACT_BYTES = 16_000

/** Calls a watcher at the first interval while all is well, and at the second while it finds problems. */
const throttled = (watcher: Watcher, quietMs: number, busyMs: number): Watcher => {
  let last: { readonly at: number; readonly problems: readonly ApplicationProblem[] } | null = null
  return async (context, isRequested) => {
    const { now, upSince } = context
    const interval = last?.problems.length === 0 ? quietMs : busyMs
    if (last === null || isRequested || last.at < upSince || now - last.at >= interval)
      last = { at: now, problems: await watcher(context, isRequested) }
    return last.problems
  }
}

/** Prefers lasting problems, and among those the newest, which an unattended change may have caused. */
const toFact = async (
  { host }: K3sContext,
  problems: readonly ApplicationProblem[],
): Promise<readonly ApplicationProblem[] | undefined> => {
  if (problems.length === 0) return undefined
  const mask = await readSecretMask(host)
  const clean = (evidence: string): string =>
    truncateText(redactSecrets(mask(evidence.slice(0, 4096)), []), MAX_PROBLEM_EVIDENCE)
  let bytes = 0
  return problems
    .toSorted((a, b) => Number(b.isLasting) - Number(a.isLasting) || b.since - a.since)
    .slice(0, MAX_APPLICATION_PROBLEMS)
    .map((problem) =>
      problem.evidence === undefined ? problem : { ...problem, evidence: clean(problem.evidence) },
    )
    .filter((problem) => (bytes += Buffer.byteLength(JSON.stringify(problem))) <= MAX_FACT_BYTES)
}

/** The check `applications`, which passes if it could update the fact of that name. */
export const createApplicationCheck = (onChange: () => void) => {
  const { short, medium, long } = INTERVALS_MS
  const watchers = [
    throttled(createWorkloadWatcher(), short, short),
    throttled(createVolumeWatcher(), short, short),
    throttled(createCertificateWatcher(), long, medium),
  ]
  let fact: readonly ApplicationProblem[] | undefined
  return {
    read: () => fact,
    check: async (context: K3sContext, isRequested: boolean): Promise<CheckResult> => {
      const problems: ApplicationProblem[] = []
      for (const watch of watchers) problems.push(...(await watch(context, isRequested)))
      const before = fact
      fact = await toFact(context, problems)
      if (!isDeepStrictEqual(fact, before)) onChange()
      return PASSED
    },
  }
}
