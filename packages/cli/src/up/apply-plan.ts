import { type MessageCode, type PlanResponse, shellQuote } from '@drover/protocol'
import { type ApprovalOptions, approvePlan, printPlan } from '../actions/execute-plan.ts'
import { throwIfEditIsUndone } from '../actions/undone-edits.ts'
import { CliError } from '../cli-error.ts'
import { followRun } from '../follow/follow-run.ts'
import type { Io } from '../io.ts'
import { overrideIo } from '../override-io.ts'
import { isRunActive } from '../render/runs/run.ts'
import type { Target } from './choose-cluster.ts'
import type { K3sFile } from './k3s-files.ts'
import type { Session } from './session.ts'
import { isYes } from '../input/confirm.ts'
import { fetchPlan } from '../queries/resources.ts'
import { hasFatalFinding } from '../render/runs/plan-notes.ts'

/** Throws unless the user agrees. `outcome` says what state a refusal leaves. */
export const confirm = async ({ progress, commandLine }: Session, question: string, outcome: string) => {
  progress.pause()
  const answer = await progress.io.ask(`${question} [y/N] `)
  progress.resume()
  if (isYes(answer)) return
  throw new CliError(3, `not approved. ${outcome}`, {
    remedy: `To go ahead without a question: ${commandLine} --yes`,
  })
}

/** Prepares the output for following a run. */
const forRun = ({ progress, ifInterrupted }: Session, io: Io, cluster: string): Io => {
  ifInterrupted(`The coordinator continues the run by itself. To watch it: drover status ${cluster}`)
  progress.stage(`Applying the plan for ${cluster}`)
  // Following the run has its own progress lines.
  progress.pause()
  return overrideIo(io, { hasMoreToDo: true })
}

/** Follows the run that an interrupted command started, if it is still going and the spec is unchanged. */
export const followOpenRun = async (session: Session, io: Io, { name, written, approved }: Target) => {
  if (approved === null || (written ?? approved.text) !== approved.text) return
  const [run] = await io.client().call('run.list', { query: { cluster: name, limit: '1' } })
  if (run === undefined || !isRunActive(run)) return
  const plan = await fetchPlan(io, run.forecast)
  session.progress.print(`Run ${run.id} is still going.`)
  await followRun(forRun(session, io, name), { id: run.id, plan })
}

type Approval = Pick<ApprovalOptions, 'onProgress'> & {
  readonly plan: PlanResponse
  readonly file: string
  readonly files: readonly K3sFile[]
  readonly isApproved: boolean
  /** The warnings that an earlier approval covers. With --yes, it covers all. */
  readonly coveredWarnings?: readonly MessageCode[] | 'all'
  /** The user vouches that the hosts' own firewalls allow the cluster's traffic. */
  readonly areOwnFirewallsOpen: boolean
}

/**
 * Throws if closed ports may keep the cluster from working. An approval given before the plan existed doesn't
 * cover that risk.
 */
const checkPortsOpen = ({ commandLine }: Session, { plan, file, areOwnFirewallsOpen }: Approval): void => {
  const has = (code: string): boolean => plan.findings.some(({ said }) => said.code === code)
  const outcome = "The hosts stay enrolled, and k3s wasn't changed"
  if (has('finding.firewall-in-charge') && !areOwnFirewallsOpen)
    throw new CliError(
      3,
      `a host's own firewall may block the cluster, and ${file} has no firewall. ${outcome}`,
      {
        remedy: `To let Drover open the ports, set firewall: true in ${file} and run the command again.\nIf you have opened them yourself: ${commandLine} --no-firewall`,
      },
    )
  if (has('finding.port-closed') || has('finding.port-silent'))
    throw new CliError(3, `ports that the cluster needs are closed between the hosts. ${outcome}`, {
      remedy: `Open the ports that the plan names, then run: ${commandLine}\nTo go on regardless: drover apply -f ${shellQuote(file)}`,
    })
}

const hasNewWarning = ({ plan, coveredWarnings = [] }: Approval): boolean =>
  coveredWarnings !== 'all' &&
  plan.findings.some(({ level, said }) => level === 'asks' && !coveredWarnings.includes(said.code))

/** Shows the plan, asks for approval unless an earlier one covers it, and follows the run. */
export const applyPlan = async (session: Session, io: Io, approval: Approval): Promise<void> => {
  const { plan, file, files, isApproved, onProgress } = approval
  io.out('\n')
  printPlan(io, plan, { binaries: files.filter(({ kind }) => kind === 'k3s') })
  io.out('\n')
  if (hasFatalFinding(plan))
    throw new CliError(3, "the plan has errors. The hosts stay enrolled, and k3s wasn't changed", {
      remedy: `Fix them, on the hosts or in ${file}. If k3s can't be downloaded, add --k3s-binary FILE. Then run: ${session.commandLine}`,
    })
  if (plan.quiet) return
  if (approval.coveredWarnings === 'all')
    throwIfEditIsUndone(
      plan.findings.map(({ said }) => said),
      `drover approve ${plan.id}`,
    )
  if (isApproved) checkPortsOpen(session, approval)
  const question = isApproved ? 'The plan has a new warning. Approve it?' : 'Approve this plan?'
  if (!isApproved || hasNewWarning(approval))
    await confirm(session, question, "The hosts stay enrolled, and k3s wasn't changed.").catch(
      async (error: unknown) => {
        await io.client().call('forecast.discard', { params: { id: plan.id } })
        throw error
      },
    )
  await approvePlan(forRun(session, io, plan.cluster), plan, { wait: true, onProgress })
}
