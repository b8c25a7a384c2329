import { API_LEVEL, type ApiLevels } from '@drover/protocol'
import { sanitizeText } from '../sanitize-text.ts'
import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import type { Io } from '../io.ts'
import { parseTokenId } from '../input/arguments.ts'
import { printResult } from '../output.ts'

type Options = { readonly forToken?: string }

const HELP = `
Level 1 works with every drover 0.1.0. Level 2 returns more data, but needs a CLI that has the "token" command.
From 0.2.0 on, the CLI requests its own level.
Example: drover api-level 2 --for-token abcdefghij`

/** `drover api-level [LEVEL] [--for-token ID]` */
export const apiLevel: CliCommand = (command, io) => {
  command
    .description(
      "show or set the API level for clients that don't request one, such as older versions of this CLI",
    )
    .argument('[level]', `1 to ${String(API_LEVEL)}, or default with --for-token`)
    .option('--for-token <id>', 'set it only for this API token (drover get tokens)')
    .addHelpText('after', HELP)
    .action((level: string | undefined, { forToken }: Options) =>
      forToken === undefined ? handleDefaultLevel(io, level) : setTokenLevel(io, level, forToken),
    )
}

const parseLevel = (text: string): number => {
  if (/^[1-9]\d?$/.test(text) && Number(text) <= API_LEVEL) return Number(text)
  throw new CliError(2, `${JSON.stringify(text.slice(0, 20))} isn't an API level`, {
    remedy: `Give a number from 1 to ${String(API_LEVEL)}, or default together with --for-token ID.`,
  })
}

const levelsText = ({ default: level, newest, tokens }: ApiLevels): string =>
  [
    `Clients that request no API level get level ${String(level)}; the newest is ${String(newest)}.\n`,
    ...tokens.map(
      (token) => `With token ${token.id} (${token.name}) they get level ${String(token.level)}.\n`,
    ),
  ].join('')

const handleDefaultLevel = async (io: Io, given: string | undefined): Promise<void> => {
  const body = given === undefined ? null : { level: parseLevel(given) }
  const levels = await (body === null
    ? io.client().call('level.read')
    : io.client().call('level.set', { body }))
  printResult(io, levels, sanitizeText(levelsText(levels)))
}

const setTokenLevel = async (io: Io, given: string | undefined, id: string): Promise<void> => {
  parseTokenId(id)
  if (given === undefined)
    throw new CliError(2, '--for-token needs a level', {
      remedy: `For example: drover api-level 2 --for-token ${id}`,
    })
  const level = given === 'default' ? null : parseLevel(given)
  const token = await io.client().call('level.token', { params: { id }, body: { level } })
  const gets = level === null ? "the installation's default" : `level ${String(level)}`
  printResult(
    io,
    token,
    sanitizeText(`With token ${id} (${token.name}), clients that request no API level get ${gets}.\n`),
  )
}
