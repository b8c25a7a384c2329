import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { fstatSync } from 'node:fs'
import { Socket } from 'node:net'
import type { Writable } from 'node:stream'
import { shellLine } from '@drover/protocol'
import { bridge } from '@drover/protocol/relay'
import { CliError, ExitStatus } from '../../cli-error.ts'
import type { CliCommand } from '../../command.ts'
import { ownCommand } from '../../direct/kubectl-access.ts'
import { nameArgument } from '../../input/arguments.ts'
import type { Io } from '../../io.ts'

/** Distinguishes relayed hosts from other hosts with the same name in ssh's config and known_hosts. */
const SUFFIX = '.drover'

const hostNameOf = (text: string): string =>
  nameArgument(text.endsWith(SUFFIX) ? text.slice(0, -SUFFIX.length) : text)

/** `process.stdout` blocks on a full pipe, which would stop the pings that keep the stream open. */
const standardOutput = (): Writable => {
  const stats = fstatSync(1)
  return stats.isFIFO() || stats.isSocket() ? new Socket({ fd: 1, readable: false }) : process.stdout
}

const relayStandardStreams = async (io: Io, host: string): Promise<void> => {
  const stream = await io.client().relay(host, 'ssh')
  const output = standardOutput()
  // A text message means that the host has ended its output, so stop reading from ssh. ssh sees EOF only when
  // this process exits, so waiting for ssh to close first would deadlock.
  stream.on('message', (_data, isBinary) => isBinary || process.stdin.destroy())
  const isComplete = await bridge(stream, { input: process.stdin, output })
  process.stdin.destroy()
  if (!isComplete)
    throw new CliError(1, `the relay has closed the stream to ${host}`, {
      remedy: `Your token may have ended, or the host or the coordinator has gone. Check with: drover get host ${host}`,
    })
}

type Options = { readonly stdio?: true; readonly identity?: string; readonly login?: string }

const runSsh = async (io: Io, destination: string, args: readonly string[]): Promise<void> => {
  const at = destination.lastIndexOf('@') + 1
  const host = hostNameOf(destination.slice(at))
  // Reading the profile also sets the selected context in the environment, for the ProxyCommand.
  io.profile()
  const proxy = shellLine([...ownCommand(), 'ssh', '--stdio', host]).replaceAll('%', '%%')
  const target = `${destination.slice(0, at)}${host}${SUFFIX}`
  const child = spawn('ssh', ['-o', `ProxyCommand=${proxy}`, target, ...args], { stdio: 'inherit' })
  const [code] = (await once(child, 'exit').catch(() => {
    throw new CliError(1, "ssh isn't installed on this machine", { remedy: 'Install the OpenSSH client.' })
  })) as [number | null]
  if (code !== 0) throw new ExitStatus(code ?? 255)
}

/** Matches a group of ssh's options whose last one takes the next word as its value. */
const TAKES_VALUE = /^-[46AaCfGgKkMNnqsTtVvXxYy]*[BbcDEeFIiJLlmOoPpQRSWw]$/

/** ssh takes its options on either side of the host. */
export const withHostFirst = (words: readonly string[]): readonly string[] => {
  let at = 0
  while (/^-[^-]|^--$/.test(words[at] ?? '')) at += TAKES_VALUE.test(words[at] ?? '') ? 2 : 1
  const host = words[at]
  if (host !== undefined && !host.startsWith('-')) return [host, ...words.toSpliced(at, 1)]
  throw new CliError(2, host === undefined ? 'the host is missing' : `unknown option '${host}'`, {
    remedy: "Put Drover's own options first, then those of ssh, then the host: see drover ssh --help",
  })
}

const HELP = `
It needs a token with the ssh right (drover token create --ssh), relay: true in the spec of the host's
cluster, and {"version": 1, "relay": {"ssh": true}} in the host's /etc/drover/policy.json.
The exit code is that of ssh.

For ssh, scp and Ansible, add this to ~/.ssh/config, and use names such as box-17.drover:
  Host *.drover
    ProxyCommand drover ssh --stdio %h

Example: drover ssh root@box-17
         drover ssh -L 8080:localhost:80 root@box-17
         drover ssh root@box-17 journalctl -u k3s -n 50`

/** `drover ssh [USER@]HOST [ARGS…]` and `drover ssh --stdio HOST` */
export const ssh: CliCommand = (command, io) => {
  command
    .description('log in to a host with your own ssh, through the coordinator')
    .argument('<host>', 'name of the host, or USER@HOST')
    .argument('[args...]', "ssh's own options, and a command to run")
    .option('-i, --identity <file>', 'the private key for ssh')
    .option('-l, --login <user>', 'the user on the host')
    .option('--stdio', "connect standard input and output to the host's sshd, as ssh's ProxyCommand")
    .allowUnknownOption()
    .passThroughOptions()
    .addHelpText('after', HELP)
    .action((word: string, words: readonly string[], { stdio, identity, login }: Options) => {
      const [host = '', ...args] = withHostFirst([word, ...words])
      const [first = ''] = args
      if (first === '--help') command.help()
      // ssh has no long options, so a long option here is a misplaced option of Drover.
      if (/^--./.test(first))
        throw new CliError(2, `ssh has no option ${first}`, {
          remedy: "Put Drover's own options before the host.",
        })
      if (stdio && args.length > 0)
        throw new CliError(2, '--stdio takes only a host: drover ssh --stdio HOST')
      if (stdio) return relayStandardStreams(io, hostNameOf(host))
      const flags = [identity === undefined ? [] : ['-i', identity], login === undefined ? [] : ['-l', login]]
      return runSsh(io, host, [...flags.flat(), ...args])
    })
}
