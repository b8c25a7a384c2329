// Enables cgroup controllers that a host's kernel has turned off, as a stock Raspberry Pi does for memory.
import { existsSync, readFileSync } from 'node:fs'
import { formatNameList } from '@drover/protocol'
import { CliError, nullOnCliError } from '../cli-error.ts'
import { isYes } from '../input/confirm.ts'
import { createShell, type RemoteShell } from '../ssh/remote-shell.ts'
import type { HostFacts } from './host-facts.ts'
import { outputExcerpt, ProblemList, type Session, throwProblems } from './session.ts'

export type RebootableHost = {
  readonly label: string
  readonly args: readonly string[]
  readonly root: Pick<RemoteShell, 'run'>
  readonly facts: HostFacts
}

const BOOT_ID = '/proc/sys/kernel/random/boot_id'
const REBOOT_LIMIT_MINUTES = 10

class BootOptionProblem extends CliError {
  readonly host: RebootableHost
  readonly command: string
  constructor(host: RebootableHost, { message, remedy }: CliError, command: string) {
    super(1, message, {
      remedy: `Add --reboot, and Drover sets the boot option and reboots it. ${remedy.replace(/^Run/, 'Or run')}`,
    })
    this.host = host
    this.command = command
  }
}

const isThisMachine = ({ identity }: HostFacts): boolean =>
  existsSync(BOOT_ID) && identity.endsWith(readFileSync(BOOT_ID, 'utf8').trim())

/** Marks a problem as one that Drover can cure with this command and a reboot, if it can. */
export const withBootOptionCure = (host: RebootableHost, problem: CliError, command: string): CliError => {
  const { facts } = host
  const canCure = facts.cmdlineFile !== undefined && facts.container === undefined && !isThisMachine(facts)
  return canCure ? new BootOptionProblem(host, problem, command.replaceAll('sudo ', '')) : problem
}

const hasRebooted = async (
  { ssh, progress }: Session,
  { label, args, facts }: RebootableHost,
): Promise<boolean> => {
  const connection = await ssh.connect({ text: label, args }, progress.pause).catch(nullOnCliError)
  progress.resume()
  const result = connection && (await createShell(connection).run(`cat ${BOOT_ID}`))
  return result?.code === 0 && !facts.identity.includes(result.stdout.trim().slice(-36))
}

const setAndReboot = async (host: RebootableHost, commands: readonly string[]): Promise<CliError | null> => {
  const file = host.facts.cmdlineFile ?? ''
  // The sleep ends with the connection.
  const result = await host.root.run(`[ -e ${file}.before-drover ] || cp ${file} ${file}.before-drover || exit
${commands.join(' && ')} && sync && echo set || exit
systemctl reboot
if [ $? = 1 ]; then echo refused; else sleep 120; fi`)
  if (/^set$/m.test(result.stdout) && !/^refused$/m.test(result.stdout)) return null
  return new CliError(1, `${host.label} wasn't rebooted with the boot option:${outputExcerpt(result)}`, {
    remedy: `Check ${file} there, and reboot it yourself.`,
  })
}

/** The hosts are awaited one at a time, so that ssh's prompts don't collide. */
const awaitReturns = async (session: Session, hosts: readonly RebootableHost[]): Promise<void> => {
  const { io, stage } = session.progress
  const deadline = io.now() + REBOOT_LIMIT_MINUTES * 60_000
  for (const host of hosts) {
    stage(`Waiting for ${host.label} to boot`)
    while (!(await hasRebooted(session, host))) {
      if (io.now() > deadline)
        throw new CliError(
          1,
          `${host.label} isn't back ${String(REBOOT_LIMIT_MINUTES)} minutes after its reboot`,
          {
            remedy: `Check its console and its address. Its earlier boot options are in ${host.facts.cmdlineFile ?? ''}.before-drover. Then run: ${session.commandLine}`,
          },
        )
      await io.sleep(3_000)
    }
  }
}

/** `--yes` doesn't cover a reboot, because the hosts may be doing other work. */
const isApproved = async (
  { progress }: Session,
  problems: readonly BootOptionProblem[],
  { yes, reboot }: Approval,
): Promise<boolean> => {
  if (reboot === true || yes === true || !progress.io.isTerminal) return reboot === true
  for (const { message, command } of problems)
    progress.print(`${message}. The cure is a reboot after: ${command}`)
  progress.pause()
  return isYes(await progress.io.ask('Set the boot options and reboot now? [y/N] ').finally(progress.resume))
}

const problemsOf = (error: unknown): readonly unknown[] =>
  error instanceof ProblemList ? error.problems : [error]

/** Rethrows an error of the check that follows the reboot, for which another reboot is no cure. */
export const explainIneffectiveBootOption = (error: unknown): never => {
  const problem = problemsOf(error).find((one) => one instanceof BootOptionProblem)
  if (problem === undefined) throw error
  const file = problem.host.facts.cmdlineFile ?? ''
  throw new CliError(1, `${problem.message}, also after a reboot with the boot option`, {
    remedy: `Check in /proc/cmdline whether the host boots with the options in ${file}. Its earlier options are in ${file}.before-drover.`,
  })
}

type Approval = { readonly yes?: boolean; readonly reboot?: boolean }

/**
 * Sets the boot options and reboots the hosts if nothing else is wrong and the user agrees. Otherwise
 * rethrows.
 */
export const offerBootOptionFix = async (
  session: Session,
  error: unknown,
  approval: Approval,
): Promise<void> => {
  const problems = problemsOf(error)
  if (
    !problems.every((one) => one instanceof BootOptionProblem) ||
    !(await isApproved(session, problems, approval))
  )
    throw error
  const byHost = Map.groupBy(problems, ({ host }) => host)
  const names = formatNameList([...byHost.keys()].map(({ label }) => label))
  const outcome = `Only the boot options of ${names} were changed.`
  session.ifInterrupted(outcome)
  session.progress.stage(`Rebooting ${names}`)
  const results = [...byHost].map(([host, own]) =>
    setAndReboot(
      host,
      own.map(({ command }) => command),
    ),
  )
  throwProblems(session, await Promise.all(results), outcome)
  await awaitReturns(session, [...byHost.keys()])
  session.progress.print(`Rebooted ${names} with the new boot options, which stay. Starting again.`)
}
