import { parseArgs, type ParseArgsConfig } from 'node:util'
import { DroverError } from '@drover/protocol'

type Options = NonNullable<ParseArgsConfig['options']>
type Parsed<O extends Options> = ReturnType<
  typeof parseArgs<{ readonly options: O; readonly allowPositionals: boolean; readonly tokens: true }>
>

/**
 * Parses the options and up to `maxPositionals` positional arguments. Throws for an extra argument, an
 * unknown option, an option without its value, or an option given twice with different values.
 */
export const parseCommandArguments = <const O extends Options>(
  args: readonly string[],
  options: O,
  maxPositionals = 0,
): Parsed<O> => {
  const parsed = parseArgs({ args: [...args], options, allowPositionals: maxPositionals > 0, tokens: true })
  const seen = new Map<string, string | undefined>()
  for (const token of parsed.tokens) {
    if (token.kind !== 'option' || options[token.name]?.multiple === true) continue
    if (seen.has(token.name) && seen.get(token.name) !== token.value)
      throw new DroverError('request.invalid', `${token.rawName} was given twice, with different values`)
    seen.set(token.name, token.value)
  }
  const extra = parsed.positionals[maxPositionals]
  if (extra !== undefined)
    throw new DroverError('request.invalid', `unexpected argument ${JSON.stringify(extra)}`)
  return parsed
}
