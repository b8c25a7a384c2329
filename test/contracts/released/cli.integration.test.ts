import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { describe, expect, it } from 'vitest'
import { buildProgram } from '../../../packages/cli/src/program.ts'
import { createFakeIo } from '../../kit/cli/fake-io.ts'
import { RELEASED_FIXTURES_DIR } from './unpack.ts'

const program = await buildProgram(createFakeIo())
type Command = typeof program
type Input = Command['options'][number] | Command['registeredArguments'][number]

/** Returns each command's words and help page from the reference of a release. */
const readReference = (commit: string) =>
  [
    ...gunzipSync(readFileSync(join(RELEASED_FIXTURES_DIR, `cli-${commit}.md.gz`)))
      .toString()
      .matchAll(/^## drover (.+)\n\n```\n([^]*?)```/gm),
  ].map(([, path = '', help = '']) => ({ path, help }))

const findCommand = ([word = '', ...rest]: readonly string[], parent = program): Command | undefined => {
  const found = parent.commands.find((one) => [one.name(), ...one.aliases()].includes(word))
  return found === undefined || rest.length === 0 ? found : findCommand(rest, found)
}

/** Returns the term and the choices of each item under a heading of a help page. */
const itemsUnder = (heading: string, help: string) =>
  (new RegExp(`^${heading}:\n((?: .*\n)+)`, 'm').exec(help)?.[1] ?? '')
    .split(/^ {2}(?=\S)/m)
    .slice(1)
    .map((item) => ({
      term: item.split(/ {2}|\n/)[0] ?? '',
      choices: [...(/choices:((?:\s+"[^"]*",?)+)/.exec(item)?.[1] ?? '').matchAll(/"([^"]*)"/g)].map(
        ([, choice = '']) => choice,
      ),
    }))

/** Throws for a choice that the input doesn't accept. */
const parseAll = (input: Input | undefined, choices: readonly string[]): void => {
  for (const choice of choices) input?.parseArg?.(choice, undefined)
}

const withoutPlaceholder = (flags: string): string => flags.replace(/(?<=[<[])[^.>\]]+/, '')

/** The changelog has an upgrade step for each of these. */
const REMOVED_OPTIONS = ['--no-everyday']

describe('the commands of release 0.41.0', () => {
  const pages = readReference('5977d934')

  it('are 59 at the top level', () => {
    expect(pages.filter(({ path }) => !path.includes(' '))).toHaveLength(59)
  })

  it.each(pages.filter(({ path }) => !path.startsWith('__')))(
    'drover $path keeps its arguments, options and their choices',
    ({ path, help }) => {
      const command = findCommand(path.split(' '))
      expect(command).toBeDefined()
      const { options = [], registeredArguments: now = [] } = command ?? {}
      for (const { term, choices } of itemsUnder('Options', help).filter(
        (one) => one.term !== '-h, --help' && !REMOVED_OPTIONS.includes(one.term),
      )) {
        // An option may have gained a letter since, as in `-y, --yes`.
        const option = options.find(({ flags }) =>
          withoutPlaceholder(flags).endsWith(withoutPlaceholder(term)),
        )
        expect([term, option !== undefined]).toEqual([term, true])
        parseAll(option, choices)
      }
      const before = /^Usage: .*/.exec(help)?.[0].match(/<\S+>|\[(?!options|command)\S+\]/g) ?? []
      const isRequired = (word: string | undefined): boolean => word?.startsWith('<') === true
      expect(now.length).toBeGreaterThanOrEqual(before.length)
      expect(now.filter(({ required }, at) => required && !isRequired(before[at]))).toEqual([])
      expect(before.filter((word, at) => word.includes('...') && now[at]?.variadic !== true)).toEqual([])
      for (const [at, { choices }] of itemsUnder('Arguments', help).entries()) parseAll(now[at], choices)
    },
  )
})
