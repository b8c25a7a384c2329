import { constants } from 'node:os'
import { CliError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import { sanitizeLine, sanitizeText } from '../sanitize-text.ts'
import type { SudoPasswordSource } from '../ssh/remote-shell.ts'
import { createSshClient, type SshClient } from '../ssh/ssh-client.ts'
import { askHidden, createSudoPasswordSource, hasControllingTerminal } from '../ssh/sudo-password.ts'
import { type SshOptions, sshOptionsOf } from './options.ts'
import { createProgress, type Progress } from './progress.ts'

/** What the stages of a command that uses ssh share. */
export type Session = {
  readonly progress: Progress
  readonly ssh: SshClient
  readonly canPrompt: boolean
  readonly sudoPasswords: SudoPasswordSource
  /** The command line that the user typed, for the next step of an error. */
  readonly commandLine: string
  /** Sets what the user is told about the hosts after Ctrl-C. */
  readonly ifInterrupted: (state: string) => void
}

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

/**
 * Runs `work`, and closes the ssh connections afterwards. A signal ends the process at once. That is safe,
 * because each script on a host either finishes or rolls back without its connection.
 */
export const withSession = async <T>(
  io: Io,
  { options, commandLine }: { readonly options: SshOptions; readonly commandLine: string },
  work: (session: Session) => Promise<T>,
): Promise<T> => {
  const canPrompt = hasControllingTerminal()
  const ssh = createSshClient(sshOptionsOf(options), canPrompt)
  const progress = createProgress(io)
  const sudoPasswords = createSudoPasswordSource(async (prompt) => {
    progress.pause()
    return askHidden(prompt).finally(progress.resume)
  })
  let state = 'Nothing was changed.'
  const handlers = SIGNALS.map((signal) => {
    const handler = (): void => {
      ssh.close()
      io.err(sanitizeText(`\ndrover: interrupted. ${state}\nTo continue: ${commandLine}\n`))
      process.exit(128 + constants.signals[signal])
    }
    process.on(signal, handler)
    return { signal, handler }
  })
  try {
    return await work({
      progress,
      ssh,
      canPrompt,
      sudoPasswords,
      commandLine,
      ifInterrupted: (text) => void (state = text),
    })
  } finally {
    for (const { signal, handler } of handlers) process.off(signal, handler)
    progress.stop()
    ssh.close()
  }
}

/** An error that lists several problems, each with its next step. */
export class ProblemList extends CliError {
  readonly problems: readonly CliError[]
  constructor(problems: readonly CliError[], remedy: string) {
    const list = new Set(problems.map((one) => `${one.message}\n  ${sanitizeLine(one.remedy)}`))
    super(problems[0]?.exitCode ?? 1, [...list].join('\ndrover: '), { remedy })
    this.problems = problems
  }
}

/** A rejection handler that lets the next check run, so that the problems of both are listed together. */
export const asProblemList = (error: unknown): ProblemList => {
  if (error instanceof ProblemList) return error
  throw error
}

/** Throws one error that lists every problem among the results, each with its next step. */
export const throwProblems = <T>(
  { commandLine }: Pick<Session, 'commandLine'>,
  results: readonly (T | CliError)[],
  outcome = 'No host was changed.',
): readonly T[] => {
  const problems = results.filter((result) => result instanceof CliError)
  if (problems.length === 0) return results as readonly T[]
  const all = problems.flatMap((one) => (one instanceof ProblemList ? one.problems : [one]))
  throw new ProblemList(all, `${outcome} When that is fixed, run: ${commandLine}`)
}

/** The end of a failed script's output, indented below an error message. */
export const outputExcerpt = ({ stdout, stderr }: { stdout: string; stderr: string }): string =>
  (stderr.trim() || stdout.trim() || 'the ssh connection was lost')
    .split('\n')
    .slice(-12)
    .map((line) => `\n    ${line.replace(/^drover: /, '')}`)
    .join('')

/**
 * The first lines of a script that changes a host. It outlives its ssh connection, so that it can finish or
 * roll back, and waits for the script of an earlier, interrupted command. Children must close descriptor 8.
 */
export const HOST_LOCK = `trap : HUP PIPE
exec 8</run/systemd/system && flock -w 600 8 || exit`

/**
 * The end of a script. Its output is printed last, so that a lost connection doesn't stop the command
 * halfway.
 */
export const withOutputAtEnd = (command: string): string => `output=$({ ${command}; } 2>&1 </dev/null 8>&-)
code=$?
printf '%s\\n' "$output"
exit $code`
