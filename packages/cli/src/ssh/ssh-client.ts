import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { shellLine } from '@drover/protocol'
import { CliError } from '../cli-error.ts'
import type { Destination } from './destination.ts'
import { type RunningProcess, runProcess, spawnProcess } from './spawn-process.ts'

const NOISE = /^(?:debug\d:|OpenSSH_|Authenticated |Transferred: |Bytes per |Warning: Permanently added|\s*$)/
/** What ssh adds after the line that has the cause. */
const CONSEQUENCE = /^(?:kex_exchange_identification|Connection closed by UNKNOWN|stdio forwarding failed)/

const causeIn = (stderr: string): string => {
  const lines = stderr.split(/\r?\n/).filter((line) => !NOISE.test(line))
  return (
    lines.findLast((line) => !CONSEQUENCE.test(line)) ??
    'the connection was closed, by the host or a jump host'
  )
}

/** Explains why ssh couldn't open a session. `login` is the shell line that logs in to the host. */
const connectError = (host: string, login: string, stderr: string): CliError => {
  const changed = /^(?:\w+ h|H)ost key for (\S+) has changed/m.exec(stderr)?.[1]
  if (changed !== undefined) {
    const file = /^Offending \S+ key in (.+):\d+/m.exec(stderr)?.[1]
    const forget = shellLine(['ssh-keygen', ...(file === undefined ? [] : ['-f', file]), '-R', changed])
    return new CliError(1, `${host}: the host key of ${changed} has changed, so ssh refuses to connect`, {
      remedy: `Someone may be intercepting the connection. If you reinstalled the machine, remove the old key and verify the new one: ${forget} && ${login} true`,
    })
  }
  if (stderr.includes('Host key verification failed'))
    return new CliError(1, `${host}: ssh doesn't trust its host key yet`, {
      remedy: `Verify the key and accept it: ${login} true`,
    })
  const cause = causeIn(stderr)
  return /Permission denied|Too many authentication failures/.test(cause)
    ? new CliError(1, `${host}: ssh can't log in: ${cause}`, {
        remedy: `Check the user name, and name your key with --identity FILE. To test the login: ${login} true`,
      })
    : new CliError(1, `${host} is unreachable: ${cause}`, {
        remedy: `Check its address and that it is running. To test the connection: ${login} true`,
      })
}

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
  readonly start: (command: string) => RunningProcess
  /** Forwards a free local port to `host:port` as the remote machine sees it, and returns the local port. */
  readonly forward: (to: string) => Promise<number>
}

export type SshClient = {
  /** Calls `onMayPrompt` as soon as ssh may ask something on the terminal. */
  readonly connect: (destination: Destination, onMayPrompt: () => void) => Promise<SshConnection>
  readonly close: () => void
}

const READY = 'drover-connected'
/** A Unix socket's path has at most 104 bytes on macOS, and ssh appends 17 while it creates one. */
const MAX_TMPDIR_CHARS = 60
const LOG_INTERVAL_MS = 100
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
 * Starts the connection that the commands share. Its session ends with its standard input, so it never
 * outlives this process. ssh only asks for the touch of a hardware key if its standard error is a terminal.
 */
const startMaster = (args: readonly string[], canPrompt: boolean): RunningProcess => {
  const all = [...MASTER_OPTIONS, '-xT', ...args, `echo ${READY}; cat`]
  return canPrompt
    ? spawnProcess('sh', ['-c', 'exec ssh "$@" 2>/dev/tty', 'sh', ...all])
    : spawnProcess('ssh', all)
}

const readLog = (path: string): string => (existsSync(path) ? readFileSync(path, 'utf8') : '')

const freePort = (): Promise<number> =>
  new Promise((resolve, reject) => {
    const server = createServer().once('error', reject)
    server.listen(0, '127.0.0.1', () => {
      const { port } = server.address() as AddressInfo
      server.close(() => resolve(port))
    })
  })

/** The commands that use the control socket. They fail if it is gone, instead of connecting again. */
const overSocket = (socket: string, label: string): Pick<SshConnection, 'start' | 'forward'> => {
  const shared = ['-F', '/dev/null', '-S', socket, '-o', 'ProxyCommand=false', '-T']
  return {
    start: (command) => spawnProcess('ssh', [...shared, 'shared', command]),
    forward: async (to) => {
      const port = await freePort()
      const rule = `127.0.0.1:${String(port)}:${to}`
      const { code, stderr } = await runProcess('ssh', [...shared, '-O', 'forward', '-L', rule, 'shared'])
      if (code === 0) return port
      throw new CliError(1, `${label}: ssh can't forward a port: ${stderr.trim()}`, {
        remedy: 'Run the command again.',
      })
    },
  }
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
    const log = `${socket}.log`
    const master = startMaster([...timeout, '-S', socket, '-E', log, ...target], canPrompt)
    masters.push(master)
    if (mayPromptAtOnce) onMayPrompt()
    const watch = setInterval(() => {
      if (readLog(log).includes('Remote protocol version')) onMayPrompt()
    }, LOG_INTERVAL_MS)
    const loginLine = (...more: readonly string[]): string => shellLine(['ssh', ...more, ...target])
    if (!(await master.printed(READY).finally(() => clearInterval(watch)))) {
      const { stdout, stderr } = await master.ended
      throw connectError(label, loginLine(), [stdout, stderr, readLog(log)].join('\n'))
    }
    const isDirect = !isProxied && !/^(?:localhost|127\..*|::1)$/.test(config('hostname'))
    const hostname = isDirect ? config('hostname') : null
    return { label, args: target, user: config('user'), hostname, loginLine, ...overSocket(socket, label) }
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
