import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { shellLine } from '@drover/protocol'
import { runOrThrow } from '../command.ts'
import { type Lab, type LabSpec, openLab } from '../lab.ts'
import { type K3sBinary, prepareK3sBinary } from './k3s-binary.ts'
import { createLaptop, type Laptop, type TerminalSession } from './laptop.ts'
import { parseReadmeTour } from './read-tour.ts'

const root = fileURLToPath(new URL('../../..', import.meta.url))

/** A laptop with a clone of Drover, on which the README's blocks are typed into one shell. */
export type QuickStart = {
  readonly lab: Lab
  readonly k3s: K3sBinary
  readonly laptop: Laptop
  /** The README's blocks. They are edited only to have the lab's addresses and k3s file. */
  readonly blocks: Readonly<Record<'install' | 'up' | 'use' | 'uninstall', string>>
  /** Runs text with the folder and the variables that the previous text left. Throws if a command fails. */
  readonly type: (text: string) => Promise<string>
  readonly typeOnTerminal: (text: string) => TerminalSession
  readonly close: () => Promise<void>
}

/** Copies the files that git would clone. Unless it is `fresh`, the clone shares this checkout's build tools. */
const makeClone = async (clone: string, fresh: boolean): Promise<void> => {
  mkdirSync(clone)
  if (!fresh)
    return ['package.json', 'scripts'].forEach((name) => symlinkSync(root + name, join(clone, name)))
  const files = await runOrThrow(['git', 'ls-files', '-zco', '--exclude-standard'], { cwd: root })
  for (const file of files.split('\0').filter((name) => name !== '' && existsSync(root + name)))
    cpSync(root + file, join(clone, file))
}

/** The lab reaches no registry, so the laptop's npm runs on this machine's network, with its settings. */
const provideNpm = (home: string, fresh: boolean): void => {
  const settings = Object.entries(process.env)
    .filter(([name]) => /^(?:PATH|NODE_EXTRA_CA_CERTS|\w+_proxy)$/i.test(name))
    .map(([name, value = '']) => `${name}=${value}`)
  // pnpm would reinstall a shared checkout's packages if its store had moved.
  if (!fresh)
    settings.push(`XDG_DATA_HOME=${process.env['XDG_DATA_HOME'] ?? join(homedir(), '.local/share')}`)
  const npm = ['nsenter', `--net=/proc/${String(process.pid)}/ns/net`, 'env', ...settings, 'npm']
  writeFileSync(join(home, 'bin/npm'), `#!/bin/sh\nexec ${shellLine(npm)} "$@"\n`, { mode: 0o755 })
  if (existsSync(join(homedir(), '.npmrc'))) symlinkSync(join(homedir(), '.npmrc'), join(home, '.npmrc'))
}

const readBlocks = (lab: Lab, laptop: Laptop): QuickStart['blocks'] => {
  const blocks = parseReadmeTour(readFileSync(`${root}README.md`, 'utf8'))
  if (blocks.length !== 4) throw new Error(`the README has ${String(blocks.length)} blocks to type, not 4`)
  const [install = '', up = '', use = '', uninstall = ''] = blocks
  const logins = lab.hosts().map(({ address }) => ` root@${address}`)
  const withHosts = up.trim().replace(/(?: root@[\d.]+)+/, logins.join(''))
  const addresses = lab.hosts().map(({ address }) => address)
  return {
    install,
    up: `${withHosts} ${laptop.k3sOptions}`,
    use,
    uninstall: uninstall.replace(/(?<=for host in )[\d. ]+/, addresses.join(' ')),
  }
}

type QuickStartSpec = LabSpec & {
  readonly freshClone?: boolean
  /** Runs before the hosts boot, and may return the lab with another admin machine. */
  readonly prepareNetwork?: (lab: Lab) => Promise<Lab>
}

/** Boots bare hosts that accept the laptop's key as root. */
export const openQuickStart = async ({
  freshClone = false,
  prepareNetwork = async (lab) => lab,
  ...spec
}: QuickStartSpec): Promise<QuickStart> => {
  const work = mkdtempSync(join(tmpdir(), 'drover-quick-start-'))
  const k3s = await prepareK3sBinary(work)
  const say = (line: string): void => void process.stdout.write(`${spec.name}: ${line}\n`)
  say(`on ${k3s.description}`)
  const lab = await prepareNetwork(
    await openLab({ ...spec, name: `${spec.name}-${String(process.pid)}`, hosts: [], say }),
  )
  await Promise.all(
    (spec.hosts ?? []).map((host) => lab.addHost({ ...host, node: !k3s.isReal, k3sReal: k3s.isReal })),
  )
  const laptop = createLaptop(lab, { home: join(work, 'home'), k3s })
  await Promise.all(lab.hosts().map((host) => laptop.trust(host)))
  await makeClone(join(laptop.home, 'drover'), freshClone)
  provideNpm(laptop.home, freshClone)
  const state = join(work, 'shell-state')
  writeFileSync(state, 'cd ~/drover\n')
  const inShell = (text: string): string =>
    `set -e\n. ${state}\n${text}\n{ export -p; echo "cd '$PWD'"; } >${state}.$$\nmv ${state}.$$ ${state}`
  return {
    lab,
    k3s,
    laptop,
    blocks: readBlocks(lab, laptop),
    type: (text) => laptop.must(inShell(text)),
    typeOnTerminal: (text) => laptop.onTerminal(inShell(text)),
    close: async () => {
      if (process.env['DROVER_KEEP_LAB'] === '1') {
        say(`kept lab ${lab.name}, and the laptop in ${laptop.home}`)
        return lab.keep()
      }
      await lab.close()
      rmSync(work, { recursive: true, force: true })
    },
  }
}
