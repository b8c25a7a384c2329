import { spawnSync } from 'node:child_process'
import { appendFileSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { parse, parseDocument } from 'yaml'
import { nativeArch } from '../../../scripts/package/arches.ts'
import type { CodeBlock } from '../../docs/pages.ts'
import { findRestic } from '../../kit/restic.ts'
import { skipOrFail } from '../skip-or-fail.ts'
import { until } from '../until.ts'
import { skipWithoutLabInternet } from './lab-internet.ts'
import {
  type OnlineQuickStart,
  type OnlineSpec,
  openOnlineQuickStart,
  registryArchives,
} from './online-quick-start.ts'
import type { QuickStart } from './quick-start.ts'
import { shareCaBundleWithPods } from './pod-trust.ts'
import { findMissingLine, readSections } from './walkthrough-page.ts'

export const IS_REAL_K3S = (process.env['K3S_BIN'] ?? '') !== ''

const COMMAND_LIMIT_MS = 900_000
const REPEAT = { limitMs: 300_000, everyMs: 3000 }

/** A reader of one walkthrough, at a laptop with a fresh clone. */
export type Walkthrough = OnlineQuickStart & {
  /** Does what the blocks of a section say, and checks their output. Returns all that the commands printed. */
  readonly follow: (section: string) => Promise<string>
  /** Returns the sections that haven't been followed yet. */
  readonly remainingSections: () => readonly string[]
  /** Returns the text of all messages to ntfy.sh. */
  readonly alerts: () => string
}

type WalkthroughSpec = OnlineSpec & {
  readonly page: string
  /** The placeholders that the page tells its reader to replace, each with a function for its value. */
  readonly placeholders?: Readonly<Record<string, () => string>>
}

/** For `describe.skipIf`: checks what every walkthrough needs, and prints what is missing. */
export const skipWalkthrough = (name: string): boolean => {
  if (skipOrFail() || skipWithoutLabInternet(name)) return true
  const lacksImages = IS_REAL_K3S && registryArchives().length === 0
  if (lacksImages) process.stdout.write(`${name}: skipped, because a real k3s needs K3S_REGISTRY_IMAGES\n`)
  return lacksImages
}

/** Puts a program of this machine on the laptop's PATH. */
export const installOnLaptop = ({ laptop }: Walkthrough, name: string): void => {
  const path = spawnSync('sh', ['-c', `command -v ${name}`], { encoding: 'utf8' }).stdout.trim()
  if (path === '') throw new Error(`this walkthrough needs ${name} on the PATH`)
  symlinkSync(path, join(laptop.home, 'bin', name))
}

/** The lab's GitHub lacks the restic with the pinned hash, so the coordinator gets this machine's. */
export const provideRestic = async ({ type }: QuickStart): Promise<void> => {
  const restic = findRestic()
  if (restic === null) throw new Error('this test needs restic: node scripts/set-up.ts')
  await type(`drover artifacts import ${restic} --kind restic --arch ${nativeArch()}`)
}

/** A prompt, and the line to answer it with. */
export type Answer = readonly [prompt: string, line: string]

/** Types commands on a terminal, and answers each yes-or-no question with y. Throws if they fail. */
export const typeAndAgree = async (
  tour: QuickStart,
  text: string,
  otherAnswers: readonly Answer[] = [],
): Promise<string> => {
  const terminal = tour.typeOnTerminal(text)
  const screen = (): string => stripVTControlCharacters(terminal.screen())
  const answered = new Map<string, number>()
  let code: number | null = null
  void terminal.ended.then((result) => (code = result.code))
  const answerOrEnd = async (): Promise<number | null> => {
    for (const [prompt, line] of [['[y/N]', 'y'], ...otherAnswers]) {
      const asked = screen().split(prompt).length - 1
      if (asked > (answered.get(prompt) ?? 0)) await terminal.answer(/^/, `${line}\n`)
      answered.set(prompt, asked)
    }
    return code
  }
  const exitCode = await until(text, answerOrEnd, { limitMs: COMMAND_LIMIT_MS, saw: async () => screen() })
  appendFileSync(join(tour.laptop.home, 'transcript.log'), `$ ${text}\n${screen()}\n`)
  if (exitCode !== 0) throw new Error(`${text}\nended with ${String(exitCode)}:\n${screen()}`)
  return screen()
}

/** Sets top-level fields of a YAML file, and keeps its other lines. */
export const setYamlFields = (path: string, fields: string): void => {
  const document = parseDocument(readFileSync(path, 'utf8'))
  for (const [field, value] of Object.entries(parse(fields) as object)) document.set(field, value)
  writeFileSync(path, document.toString())
}

/** `file=NAME` saves a block, and `set=NAME` sets the block's top-level fields in that YAML file. */
const saveFile = (folder: string, info: string, text: string): void => {
  const [, how, name = ''] = /\b(file|set)=(\S+)/.exec(info) ?? []
  if (how === undefined)
    throw new Error(`a block marked "${info}" is neither a command, its output nor a file`)
  const path = join(folder, name)
  mkdirSync(dirname(path), { recursive: true })
  if (how === 'file') writeFileSync(path, `${text}\n`)
  else setYamlFields(path, text)
}

/** `sh repeat` is typed until it prints the documented output, as a reader would who is told to wait. */
const runCommand = async (
  tour: OnlineQuickStart,
  text: string,
  check: { info: string; output: readonly string[] },
): Promise<string> => {
  let screen = ''
  const attempt = async (): Promise<string | null> => {
    screen = await typeAndAgree(tour, text)
    return findMissingLine(check.output, screen)
  }
  if (check.info === 'sh repeat')
    await until(text, async () => (await attempt()) === null || null, { ...REPEAT, saw: async () => screen })
  else {
    const missing = await attempt()
    if (missing !== null) throw new Error(`${text}\ndidn't print: ${missing}\nIt printed:\n${screen}`)
  }
  return screen
}

const trustLabOnLaptop = async ({ internet, type }: OnlineQuickStart): Promise<void> => {
  const bundle = join(internet.folder, 'laptop-ca.pem')
  writeFileSync(
    bundle,
    [internet.caFile, internet.acmeRootFile].map((file) => readFileSync(file, 'utf8')).join(''),
  )
  await type(`export CURL_CA_BUNDLE=${bundle} GIT_SSL_CAINFO=${bundle}`)
}

/** Boots the bare hosts of a page in docs/walkthroughs, with the lab's Internet around them. */
export const openWalkthrough = async ({
  page,
  placeholders = {},
  ...spec
}: WalkthroughSpec): Promise<Walkthrough> => {
  const sections = readSections(`docs/walkthroughs/${page}`)
  const remaining = new Set(sections.keys())
  const tour = await openOnlineQuickStart({ ...spec, freshClone: true })
  await trustLabOnLaptop(tour)
  if (tour.k3s.isReal) await shareCaBundleWithPods(tour.k3s, tour.lab.hosts())
  const textOf = ({ body }: CodeBlock): string =>
    Object.entries(placeholders).reduce(
      (text, [name, valueOf]) => text.replaceAll(name, valueOf),
      body.join('\n'),
    )
  const follow: Walkthrough['follow'] = async (section) => {
    const blocks = sections.get(section)
    if (blocks === undefined) throw new Error(`${page} has no section "${section}"`)
    let printed = ''
    for (const [at, block] of blocks.entries()) {
      const { info } = block
      if (info === 'text output') continue
      const next = blocks[at + 1]
      const output = next?.info === 'text output' ? next.body : []
      if (/^sh\b/.test(info)) printed += await runCommand(tour, textOf(block), { info, output })
      else saveFile((await tour.type('pwd')).trim(), info, textOf(block))
    }
    remaining.delete(section)
    return printed
  }
  return {
    ...tour,
    follow,
    remainingSections: () => [...remaining],
    alerts: () => readFileSync(join(tour.internet.folder, 'ntfy.log'), 'utf8'),
  }
}
