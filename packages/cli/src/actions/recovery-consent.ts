// What the approval of a recovery, or of a namespace's restore, can include besides its plan.
import type { CoordinatorRecovery, PlannedRecovery, PlanResponse } from '@drover/protocol'
import { claimsStartingEmpty, formatNameList } from '@drover/protocol/summary'
import type { Command } from 'commander'
import type { RouteInput } from '@drover/protocol/routes'
import { CliError, nullOnCliError } from '../cli-error.ts'
import { claimArgument } from '../input/arguments.ts'
import { isYes } from '../input/confirm.ts'
import type { Io } from '../io.ts'
import { renderRecoveryReport } from '../render/resources/recovery.ts'

export type ConsentOptions = {
  readonly yes?: boolean
  readonly startEmpty?: boolean
  readonly withoutBackup?: string[]
  readonly endHold?: boolean
}

export type Consent = Omit<RouteInput<'forecast.approve'>['body'], 'hash'>

export const addConsentOptions = (command: Command): Command =>
  command
    .option(
      '--start-empty',
      "in a recovery or a namespace's restore, give the claims without a backup empty volumes; --yes alone doesn't",
    )
    .option(
      '--without-backup <claim>',
      'in a recovery, give this claim an empty volume instead of its backup, as for a replica; repeatable',
      (text: string, before: readonly string[] | undefined) => [...(before ?? []), claimArgument(text)],
    )
    .option(
      '--end-hold',
      "after a restore of the coordinator, turn repair and pruning back on; --yes alone doesn't",
    )

type Answers = { readonly given: boolean | undefined; readonly yes?: boolean }

/** Only a person at a terminal is asked, and otherwise the option decides. */
const agrees = async (io: Io, question: string, { given, yes }: Answers): Promise<boolean> =>
  given ?? (io.isTerminal && yes !== true && isYes(await io.ask(`\n${question} [y/N] `)))

const agreesToStartEmpty = (io: Io, claims: readonly string[], options: ConsentOptions): Promise<boolean> =>
  agrees(io, `Start ${formatNameList(claims, 20)} with no data?`, { ...options, given: options.startEmpty })

/** A namespace's workloads start with its restore, so it can't go on without such a claim as a recovery does. */
export const requireConsentToEmptyClaims = async (
  io: Io,
  { id, findings }: PlanResponse,
  options: ConsentOptions,
): Promise<void> => {
  const claims = findings.flatMap(({ said }) =>
    said.code === 'finding.namespace-claim-empty' ? String(said.args['claim']) : [],
  )
  if (claims.length === 0 || (await agreesToStartEmpty(io, claims, options))) return
  throw new CliError(3, `${formatNameList(claims, 20)} would start with no data; nothing was changed`, {
    remedy: `To accept that: drover approve ${id} --start-empty --wait\nOtherwise: drover discard ${id}`,
  })
}

/** The recovery itself deals with the lost hosts, and with the run that it replaces. */
const withoutLostHosts = (
  report: CoordinatorRecovery,
  cluster: string,
  lost: readonly string[],
): CoordinatorRecovery => ({
  ...report,
  unreported: report.unreported.filter((host) => !lost.includes(host)),
  missingHosts: report.missingHosts?.filter(({ host }) => !lost.includes(host)),
  lostClusters: report.lostClusters?.filter((one) => one.cluster !== cluster),
  waitingClusters: report.waitingClusters?.filter((one) => one.cluster !== cluster),
  pausedRuns: report.pausedRuns.filter((one) => one.cluster !== cluster),
})

/** Shows the report of a restore hold. Returns its digest if the user wants the hold to end. */
export const askToEndHold = async (
  io: Io,
  options: ConsentOptions,
  recovery?: { readonly cluster: string; readonly hosts: readonly string[] },
): Promise<string | undefined> => {
  const report = await io.client().call('recovery.read').catch(nullOnCliError)
  if (report?.held !== true) return undefined
  io.out(
    `\n${renderRecoveryReport(recovery ? withoutLostHosts(report, recovery.cluster, recovery.hosts) : report)}`,
  )
  const question = 'Turn repair, catch-up, certificate renewal and pruning back on?'
  if (await agrees(io, question, { ...options, given: options.endHold })) return report.digest
  io.out('When you have checked this: drover recovery confirm\n')
  return undefined
}

export const offerToEndHold = async (io: Io, options: ConsentOptions): Promise<void> => {
  const digest = await askToEndHold(io, options)
  if (digest !== undefined) await io.client().call('recovery.confirm', { body: { digest } })
}

export const askForConsent = async (
  io: Io,
  { cluster, recovery }: { readonly cluster: string; readonly recovery: PlannedRecovery },
  options: ConsentOptions,
): Promise<Consent> => {
  const { withoutBackup: emptyClaims } = options
  const empty = claimsStartingEmpty(recovery).filter((claim) => emptyClaims?.includes(claim) !== true)
  const startEmpty = empty.length > 0 && (await agreesToStartEmpty(io, empty, options))
  const endHold = await askToEndHold(io, options, { cluster, hosts: recovery.hosts })
  return {
    ...(startEmpty && { startEmpty }),
    ...(emptyClaims && { emptyClaims }),
    ...(endHold !== undefined && { endHold }),
  }
}
