import { execFileSync } from 'node:child_process'
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type ExecResult, stdoutOrThrow } from '../command.ts'
import type { Host } from '../host.ts'
import type { Lab } from '../lab.ts'
import { until } from '../until.ts'
import type { K3sBinary } from './k3s-binary.ts'

/** A command that runs on a terminal. */
export type TerminalSession = {
  readonly screen: () => string
  /** Waits until the screen matches, then types the keys. */
  readonly answer: (prompt: RegExp, keys: string) => Promise<void>
  readonly ended: Promise<{ readonly code: number; readonly screen: string }>
}

/**
 * A user's machine with ssh and kubectl, and without a Drover profile: the lab's admin machine with an empty
 * home.
 */
export type Laptop = {
  readonly home: string
  /** The options of `drover up` that install the lab's k3s, which can't be downloaded here. */
  readonly k3sOptions: string
  /** Runs a shell line in the home folder, without a terminal. */
  readonly sh: (line: string) => Promise<ExecResult>
  readonly must: (line: string) => Promise<string>
  readonly onTerminal: (line: string) => TerminalSession
  /** Lets the laptop log in to a host, as root or another user. Its host key becomes known. */
  readonly trust: (host: Host, user?: string) => Promise<void>
  /** Adds lines to the ssh config. */
  readonly configureSsh: (text: string) => void
  /** Drops the laptop's own packets that match, such as `ip daddr 10.0.0.13`. Replaces the earlier matches. */
  readonly block: (...matches: readonly string[]) => Promise<void>
}

const TIMEOUT_MS = 3_000_000
const PROXY_VARIABLES = ['http_proxy', 'https_proxy', 'all_proxy'].flatMap((name) => [
  name,
  name.toUpperCase(),
])
const UNSET = [
  'DROVER_PROFILE',
  'DROVER_CONTEXT',
  'XDG_CONFIG_HOME',
  'KUBECONFIG',
  'SSH_AUTH_SOCK',
  ...PROXY_VARIABLES,
]

const furnishHome = (home: string, k3s: K3sBinary): void => {
  for (const folder of ['.ssh', 'bin']) mkdirSync(join(home, folder), { recursive: true, mode: 0o700 })
  const program = (name: string, line: string): void =>
    writeFileSync(join(home, 'bin', name), `#!/bin/sh\nexec ${line} "$@"\n`, { mode: 0o755 })
  // ssh ignores $HOME. Its arguments are logged, so that a test can look for secrets in them.
  const ssh = `echo "$@" >>${home}/ssh-arguments\nexec /usr/bin/ssh -F ${home}/.ssh/config "$@"`
  writeFileSync(join(home, 'bin/ssh'), `#!/bin/sh\n${ssh}\n`, { mode: 0o755 })
  program(
    'kubectl',
    `env KUBECONFIG=\${KUBECONFIG:-$HOME/.kube/config} ${k3s.isReal ? '' : process.execPath} ${k3s.path} kubectl`,
  )
  execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', join(home, '.ssh/id')])
  writeFileSync(
    join(home, '.ssh/config'),
    `IdentityFile ${home}/.ssh/id\nUserKnownHostsFile ${home}/.ssh/known_hosts\nUpdateHostKeys no\n`,
  )
}

const NEW_WARNING = 'The plan has a new warning. Approve it? [y/N]'

const startOnTerminal = (lab: Lab, argv: readonly string[]): TerminalSession => {
  const child = lab.admin.spawn(argv)
  let text = ''
  let isOver = false
  let hasAcceptedWarning = false
  child.stdout?.on('data', (chunk: Buffer) => {
    text += chunk.toString()
    // A busy machine adds warnings to a plan, such as that of a slow disk.
    if (hasAcceptedWarning || !text.includes(NEW_WARNING)) return
    hasAcceptedWarning = true
    child.stdin?.write('y\n')
  })
  const screen = (): string => text.replaceAll('\r', '')
  const ended = new Promise<{ code: number; screen: string }>((resolve) => {
    child.once('close', (code) => {
      isOver = true
      resolve({ code: code ?? 1, screen: screen() })
    })
  })
  const answer: TerminalSession['answer'] = async (prompt, keys) => {
    const saw = (): Promise<string> => Promise.resolve(screen())
    await until(String(prompt), async () => prompt.test(await saw()) || isOver || null, {
      limitMs: TIMEOUT_MS,
      saw,
    })
    if (!prompt.test(screen())) throw new Error(`the command ended without ${String(prompt)}:\n${screen()}`)
    child.stdin?.write(keys)
  }
  return { screen, answer, ended }
}

/**
 * Sets up a laptop in the new folder `home`. With `release`, its `drover` command is that of this release
 * folder.
 */
export const createLaptop = (
  lab: Lab,
  { home, k3s, release }: { home: string; k3s: K3sBinary; release?: string },
): Laptop => {
  furnishHome(home, k3s)
  if (release !== undefined)
    writeFileSync(join(home, 'bin/drover'), `#!/bin/sh\nexec ${release}/node ${release}/drover.cjs "$@"\n`, {
      mode: 0o755,
    })
  const inHome = [
    'env',
    '-C',
    home,
    ...UNSET.flatMap((name) => ['-u', name]),
    `HOME=${home}`,
    `PATH=${home}/bin:/usr/bin:/bin`,
    'SHELL=/bin/sh',
    'TERM=xterm',
  ]
  const sh: Laptop['sh'] = (line) =>
    lab.admin.exec([...inHome, 'sh', '-euc', line], { timeoutMs: TIMEOUT_MS })
  return {
    home,
    k3sOptions: `--k3s-binary ${k3s.path} --k3s-version ${k3s.version}`,
    sh,
    must: async (line) => stdoutOrThrow([line], await sh(line)),
    onTerminal: (line) =>
      startOnTerminal(lab, [...inHome, 'script', '-qefc', line, join(home, 'terminal.log')]),
    trust: async (host, user = 'root') => {
      const folder = user === 'root' ? '/root' : `/home/${user}`
      await host.writeFile(`${folder}/.ssh/authorized_keys`, readFileSync(join(home, '.ssh/id.pub')))
      const key = await host.must('systemctl start ssh; cat /etc/ssh/ssh_host_ed25519_key.pub')
      appendFileSync(join(home, '.ssh/known_hosts'), `${host.address} ${key}`)
    },
    configureSsh: (text) => appendFileSync(join(home, '.ssh/config'), `${text}\n`),
    block: async (...matches) => {
      const rules = matches.map((match) => `${match} drop`).join('\n')
      const stdin = `table inet laptop\ndelete table inet laptop\ntable inet laptop {\nchain out {\ntype filter hook output priority 0\n${rules}\n}\n}\n`
      stdoutOrThrow(['nft'], await lab.admin.exec(['nft', '-f', '-'], { stdin }))
    },
  }
}
