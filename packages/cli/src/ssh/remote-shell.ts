import { CliError } from '../cli-error.ts'
import type { Interact } from './share-sessions.ts'
import type { ProcessResult } from './spawn-process.ts'
import type { SshConnection } from './ssh-client.ts'

/** Runs POSIX shell scripts on a host. They may contain secrets. */
export type RemoteShell = {
  /** Without `interact`, the script's standard input is empty. */
  readonly run: (script: string, interact?: Interact) => Promise<ProcessResult>
}

/** Asks for the sudo password of a host, after this many wrong ones. Returns null if there is no answer. */
export type SudoPasswordSource = (connection: SshConnection, failures: number) => Promise<string | null>

/**
 * The only command line that a host sees. The script follows on standard input, as one escaped line, so it is
 * in no process's arguments and doesn't run if it is cut off. The loop skips a password that sudo didn't
 * read.
 */
const READ_SCRIPT = `sh -c 'while read -r l && [ "$l" != script ]; do :; done; IFS= read -r s && eval "$(printf %b "$s")"'`
const PREAMBLE = 'export LC_ALL=C PATH="$PATH:/usr/local/bin:/opt/bin:/usr/sbin:/sbin"; cd /\n'
/** `-k` makes sudo ignore a cached login, which could expire between two commands. */
const SUDO_WITH_PASSWORD = 'sudo -k -S -p ""'
const MAX_PASSWORD_ATTEMPTS = 3

export const createShell = (
  { run }: Pick<SshConnection, 'run'>,
  sudo?: { readonly password: string | null },
): RemoteShell => {
  const password = sudo?.password ?? null
  const prefix = sudo === undefined ? '' : `${password === null ? 'sudo -n' : SUDO_WITH_PASSWORD} `
  return {
    run: (script, interact = ({ child }) => child.stdin.end()) =>
      run(`${prefix}${READ_SCRIPT}`, (running) => {
        const line = `${PREAMBLE}${script}`.replaceAll('\\', '\\\\').replaceAll('\n', '\\n')
        running.child.stdin.write(`${password === null ? '' : `${password}\n`}script\n${line}\n`)
        return interact(running)
      }),
  }
}

const SUDO_CHECK = `
if [ "$(id -u)" = 0 ]; then echo access=root
elif ! command -v sudo >/dev/null; then echo access=none
elif sudo -k -n sh -c :; then echo access=sudo
else echo access=refused; fi`

const noRootError = ({ label, user }: SshConnection, cause: string): CliError =>
  new CliError(1, `${label}: Drover needs root, but ${cause}`, {
    remedy: `Log in as root instead (root@${label.replace(/^ssh:\/\/|^.*@/, '')}), or let ${user} run all commands with sudo.`,
  })

const lastLine = (text: string): string => text.trim().split('\n').at(-1) ?? ''

const findSudoPassword = async (connection: SshConnection, ask: SudoPasswordSource): Promise<string> => {
  for (let failures = 0; failures < MAX_PASSWORD_ATTEMPTS; failures += 1) {
    const password = await ask(connection, failures)
    if (password === null)
      throw new CliError(1, `${connection.label}: sudo needs a password, and none was entered`, {
        remedy: `Run this command on a terminal, log in as root, or let ${connection.user} use sudo without a password.`,
      })
    // Only the password is sent, because sudo would take further lines as further attempts.
    const { code, stderr } = await connection.run(`env LC_ALL=C ${SUDO_WITH_PASSWORD} sh -c :`, ({ child }) =>
      child.stdin.end(`${password}\n`),
    )
    if (code === 0) return password
    if (!/incorrect|try again|no password|authentication fail/i.test(stderr))
      throw noRootError(connection, `sudo refuses: ${stderr.trim().replaceAll('\n', ' ')}`)
  }
  throw noRootError(connection, 'sudo rejected the password')
}

/** Returns a shell that runs as root: directly, or through sudo with or without a password. */
export const openRootShell = async (
  connection: SshConnection,
  ask: SudoPasswordSource,
): Promise<RemoteShell> => {
  const { stdout, stderr } = await createShell(connection).run(SUDO_CHECK)
  const access = /access=(\w+)$/m.exec(stdout)?.[1]
  if (access === 'root') return createShell(connection)
  if (access === 'sudo') return createShell(connection, { password: null })
  if (access === 'none') throw noRootError(connection, "sudo isn't installed")
  if (access === undefined)
    throw new CliError(1, `${connection.label} isn't supported: it can't run sh: ${lastLine(stderr)}`, {
      remedy: `Drover needs Linux with systemd. To see what the host runs: ${connection.loginLine()} uname -a`,
    })
  if (!/password is required|authentication is required/.test(stderr))
    throw noRootError(connection, `sudo refuses: ${lastLine(stderr)}`)
  return createShell(connection, { password: await findSudoPassword(connection, ask) })
}
