import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import type { Command } from 'commander'
import { expect, it } from 'vitest'
import { pathOf, subcommandsOf } from '../command.ts'
import { buildProgram } from '../program.ts'

/** After these comes the thing that they act on. Any other command with a choice of words is a noun. */
const VERBS = [
  'add',
  'upgrade',
  'get',
  'describe',
  'check',
  'release',
  'delete',
  'label',
  'replace',
  'rotate',
  'policy',
  'completion',
]

const wordsAfter = ({ commands, registeredArguments }: Command): readonly string[] => [
  ...commands.map((command) => command.name()),
  ...(registeredArguments[0]?.argChoices ?? []),
]

const hasJson = (command: Command): boolean =>
  command.options.some(({ long, argChoices }) => long === '--output' && argChoices?.includes('json') === true)

it('every noun with subcommands has `list`, with -o json', async () => {
  const nouns = subcommandsOf(await buildProgram(createFakeIo())).filter(
    (command) => wordsAfter(command).length > 0 && !VERBS.includes(command.name()),
  )
  const lacking = nouns.filter(
    (noun) =>
      !wordsAfter(noun).includes('list') ||
      !hasJson(noun.commands.find((one) => one.name() === 'list') ?? noun),
  )
  expect(nouns.map(pathOf)).toEqual(expect.arrayContaining(['drover backup', 'drover token']))
  expect(lacking.map(pathOf)).toEqual([])
})

it.each([
  ['backup', 'backups'],
  ['rollout', 'rollouts'],
  ['notify', 'channels'],
  ['artifacts', 'artifacts'],
  ['coordinator', 'coordinators'],
])('`drover %s list` prints what `drover get %s` does', async (noun, kind) => {
  const answers = new Proxy({}, { get: () => [] })
  for (const format of [[], ['-o', 'json']]) {
    const list = await runCliCommand([noun, 'list', ...format], { answers })
    const get = await runCliCommand(['get', kind, ...format], { answers })
    expect([list.code, list.sent, list.said]).toEqual([0, get.sent, get.said])
  }
})

it("no command has both subcommands and arguments, so a cluster's name is never taken for a subcommand", async () => {
  const mixed = subcommandsOf(await buildProgram(createFakeIo())).filter(
    ({ commands, registeredArguments }) => commands.length > 0 && registeredArguments.length > 0,
  )
  expect(mixed.map((command) => command.name())).toEqual([])
})
