import { isDeepStrictEqual } from 'node:util'
import { redactSecrets } from '@drover/protocol'
import { type ApplicationProblem, MAX_PROBLEM_EVIDENCE } from '@drover/protocol/health'
import { type ApplicationReport, fitReport, type ReportScope } from '../../core/applications/fit-report.ts'
import { truncateText } from '../../core/text.ts'
import { readSecretMask } from '../../host/read/secret-mask.ts'
import { type CheckResult, type K3sContext, PASSED } from '../check.ts'
import { createCertificateWatcher } from './watch-certificates.ts'
import { createVolumeWatcher } from './watch-volumes.ts'
import { createWorkloadWatcher } from './watch-workloads.ts'
import type { Watcher } from './watcher.ts'

/** Rounds are about 15 s apart, so these are every second, fourth and twelfth round. */
const INTERVALS_MS = { short: 25_000, medium: 55_000, long: 175_000 }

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

const withCleanEvidence = (
  problem: ApplicationProblem,
  mask: (text: string) => string,
): ApplicationProblem => {
  if (problem.evidence === undefined) return problem
  const evidence = redactSecrets(mask(problem.evidence.slice(0, 4096)), [])
  return { ...problem, evidence: truncateText(evidence, MAX_PROBLEM_EVIDENCE) }
}

/** The check `applications`, which passes if it could update the fact of that name. */
export const createApplicationCheck = (onChange: () => void) => {
  const { short, medium, long } = INTERVALS_MS
  const watchers = [
    throttled(createWorkloadWatcher(), short, short),
    throttled(createVolumeWatcher(), short, short),
    throttled(createCertificateWatcher(), long, medium),
  ]
  let found = { problems: [] as readonly ApplicationProblem[], mask: (text: string) => text }
  let scope: ReportScope = { exclude: [] }
  let report: ApplicationReport = { problems: [], isComplete: true }
  const update = (): void => {
    const before = report
    report = fitReport(found.problems, scope, (problem) => withCleanEvidence(problem, found.mask))
    if (!isDeepStrictEqual(report, before)) onChange()
  }
  return {
    read: () => (report.problems.length === 0 ? undefined : report.problems),
    isComplete: () => report.isComplete,
    setScope: (next: ReportScope): void => {
      scope = next
      update()
    },
    check: async (context: K3sContext, isRequested: boolean): Promise<CheckResult> => {
      const problems: ApplicationProblem[] = []
      for (const watch of watchers) problems.push(...(await watch(context, isRequested)))
      found = { problems, mask: problems.length === 0 ? found.mask : await readSecretMask(context.host) }
      update()
      return PASSED
    },
  }
}
