import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { shellLine } from '@drover/protocol'
import { CliError } from '../cli-error.ts'
import type { Destination } from './destination.ts'
import { isRefusedSession, type RunCommand, shareSessions } from './share-sessions.ts'
import { type ProcessResult, type RunningProcess, runProcess, spawnProcess } from './spawn-process.ts'
import {
  connectError,
  FORWARDING_PROHIBITED,
  forwardingRefusedError,
  HOST_KEY_CHANGED,
  sessionRefusedError,
} from './ssh-errors.ts'

/** One authenticated connection, which all commands on the host share. */
export type SshConnection = {
  /** The host as the user typed it. */
  readonly label: string
  /** The arguments with which ssh reaches it again. */
  readonly args: readonly string[]
  readonly user: string
  /** The name or address that ssh connects to. Null behind a jump host or a forwarded local port. */
  readonly hostname: string | null
  /** A shell line for the user that logs in to the host, with these options for ssh. */
  readonly loginLine: (...options: readonly string[]) => string
  readonly run: RunCommand
  /**
   * Forwards a free local port to `host:port` as the remote machine sees it, and calls `use` with the local
   * port. sshd refuses only when the port is first used, so this explains that failure of `use`.
   */
  readonly forward: <T>(to: string, use: (port: number) => Promise<T>) => Promise<T>
}

export type SshClient = {
  /** Calls `onMayPrompt` as soon as ssh may ask something on the terminal. */
  readonly connect: (destination: Destination, onMayPrompt: () => void) => Promise<SshConnection>
  readonly close: () => void
}

const READY = 'drover-connected'
/** A Unix socket's path has at most 104 bytes on macOS, and ssh appends 17 while it creates one. */
const MAX_TMPDIR_CHARS = 60
const POLL_INTERVAL_MS = 25
const MASTER_OPTIONS = [
  'ControlMaster=yes',
  'ControlPersist=no',
  'ClearAllForwardings=yes',
  'RemoteCommand=none',
  'ServerAliveInterval=10',
  // The log shows when the handshake begins. Unlike -v, this isn't passed on to a jump host's ssh.
  'LogLevel=DEBUG1',
].flatMap((option) => ['-o', option])

const readConfig = async (args: readonly string[]): Promise<(key: string) => string> => {
  const { code, stdout, stderr } = await runProcess('ssh', ['-G', ...args])
  if (code === 127)
    throw new CliError(1, "ssh isn't installed on this machine", {
      remedy: 'Install the OpenSSH client, for example: sudo apt install openssh-client',
    })
  if (code !== 0)
    throw new CliError(1, `ssh can't read its configuration: ${stderr.trim()}`, {
      remedy: `Correct it, and check it with: ${shellLine(['ssh', '-G', ...args])}`,
    })
  return (key) => new RegExp(`^${key} (.*)$`, 'm').exec(stdout)?.[1] ?? 'none'
}

/**
 * Starts the connection that the commands share. It opens no session, because sshd may allow only one. A
 * second process ends it when standard input closes, so it never outlives this process. ssh only asks for the
 * touch of a hardware key if its standard error is a terminal.
 */
const startMaster = (args: readonly string[], canPrompt: boolean): RunningProcess => {
  const script = `exec 3<&0
{ cat <&3; kill $$; } >/dev/null 2>&1 &
exec ssh "$@"${canPrompt ? ' 2>/dev/tty' : ''}`
  return spawnProcess('sh', ['-c', script, 'sh', ...MASTER_OPTIONS, '-xN', ...args])
}

/** Resolves with true once ssh has logged in and created its control socket, or with false if it ends first. */
const awaitLogin = async (
  { ended }: RunningProcess,
  socket: string,
  onPoll: () => void,
): Promise<boolean> => {
  const hasEnded = ended.then(() => true)
  while (!existsSync(socket)) {
    if (await Promise.race([hasEnded, delay(POLL_INTERVAL_MS, false)])) return false
    onPoll()
  }
  return true
}

const logOf = (socket: string): string => `${socket}.log`
const readLog = (socket: string): string =>
  existsSync(logOf(socket)) ? readFileSync(logOf(socket), 'utf8') : ''

const freePort = async (): Promise<number> => {
  await using server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  return (server.address() as AddressInfo).port
}

type Login = Pick<SshConnection, 'label' | 'loginLine'> & { readonly socket: string }

/** With these options, ssh fails if the control socket is gone, instead of connecting again. */
const overSocket = (socket: string, ...args: readonly string[]): readonly string[] => [
  '-F',
  '/dev/null',
  '-S',
  socket,
  '-o',
  'ProxyCommand=false',
  '-T',
  ...args,
]

const loginError = ({ label, loginLine, socket }: Login, { stdout, stderr }: ProcessResult): CliError =>
  connectError(label, loginLine(), [stdout, stderr, readLog(socket)].join('\n'))

/** With StrictHostKeyChecking=no, ssh accepts a changed key after a warning, which only its log would have. */
const requireLogin = async (master: RunningProcess, login: Login, onPoll: () => void): Promise<void> => {
  const isLoggedIn = await awaitLogin(master, login.socket, onPoll)
  if (isLoggedIn && !readLog(login.socket).includes(HOST_KEY_CHANGED)) return
  master.child.stdin.end()
  throw loginError(login, await master.ended)
}

/**
 * The first session shows that the user has a shell. It stays open, because sshd's UnusedConnectionTimeout
 * would otherwise end the connection while the user reads a question.
 */
const openSessions = async (login: Login): Promise<RunCommand> => {
  const start = (command: string): RunningProcess =>
    spawnProcess('ssh', overSocket(login.socket, 'shared', command))
  const idle = start(`echo ${READY}; cat`)
  // A host that allows no session may still forward ports.
  if (!(await idle.printed(READY)) && !isRefusedSession(await idle.ended))
    throw loginError(login, await idle.ended)
  return shareSessions({
    start,
    idle,
    refusedError: () => sessionRefusedError(login.label, login.loginLine()),
  })
}

const createForward =
  ({ label, socket }: Login): SshConnection['forward'] =>
  async (to, use) => {
    const port = await freePort()
    const rule = `127.0.0.1:${String(port)}:${to}`
    const { code, stderr } = await runProcess(
      'ssh',
      overSocket(socket, '-O', 'forward', '-L', rule, 'shared'),
    )
    if (code !== 0)
      throw new CliError(1, `${label}: ssh can't forward a port: ${stderr.trim()}`, {
        remedy: 'Run the command again.',
      })
    const logged = readLog(socket).length
    return use(port).catch((error: unknown) => {
      throw readLog(socket).includes(FORWARDING_PROHIBITED, logged)
        ? forwardingRefusedError(label, to)
        : error
    })
  }

/**
 * Connects with the system's ssh, so that the user's config, keys and known hosts apply unchanged. `options`
 * are passed to ssh.
 */
export const createSshClient = (options: readonly string[], canPrompt: boolean): SshClient => {
  const isTmpdirUsable = tmpdir().length <= MAX_TMPDIR_CHARS && !tmpdir().includes('%')
  const folder = mkdtempSync(join(isTmpdirUsable ? tmpdir() : '/tmp', 'drover-'))
  const masters: RunningProcess[] = []
  const connect: SshClient['connect'] = async ({ text: label, args }, onMayPrompt) => {
    const target = [...options, ...args]
    const config = await readConfig(target)
    if (!existsSync(folder)) throw new CliError(1, `${label}: the connection was closed`)
    const isProxied = config('proxyjump') !== 'none' || config('proxycommand') !== 'none'
    // A timeout would also run while the user answers the jump host's prompts.
    const mayPromptAtOnce = isProxied && canPrompt
    const timeout = config('connecttimeout') === 'none' && !mayPromptAtOnce ? ['-o', 'ConnectTimeout=10'] : []
    const socket = join(folder, String(masters.length))
    const master = startMaster([...timeout, '-S', socket, '-E', logOf(socket), ...target], canPrompt)
    masters.push(master)
    if (mayPromptAtOnce) onMayPrompt()
    const loginLine = (...more: readonly string[]): string => shellLine(['ssh', ...more, ...target])
    const login = { label, loginLine, socket }
    await requireLogin(master, login, () => {
      if (readLog(socket).includes('Remote protocol version')) onMayPrompt()
    })
    const run = await openSessions(login)
    const isDirect = !isProxied && !/^(?:localhost|127\..*|::1)$/.test(config('hostname'))
    const hostname = isDirect ? config('hostname') : null
    return {
      label,
      args: target,
      user: config('user'),
      hostname,
      loginLine,
      run,
      forward: createForward(login),
    }
  }
  return {
    connect,
    close: () => {
      for (const { child } of masters) {
        child.kill()
        for (const stream of [child.stdin, child.stdout, child.stderr]) stream.destroy()
      }
      rmSync(folder, { recursive: true, force: true })
    },
  }
}
