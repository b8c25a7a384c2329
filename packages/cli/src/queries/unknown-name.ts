import { CliError, isNotFoundError } from '../cli-error.ts'
import { didYouMean } from '../input/nouns.ts'
import type { Io } from '../io.ts'

const MAX_LISTED_NAMES = 10

/** Lists the names that exist, and suggests the one that the user probably meant. */
export const suggestNames = (noun: string, typed: string, known: readonly string[]): string => {
  if (known.length === 0) return `There are no ${noun}s yet.`
  const more = known.length > MAX_LISTED_NAMES ? ` and ${String(known.length - MAX_LISTED_NAMES)} more` : ''
  const heading = `${noun.charAt(0).toUpperCase()}${noun.slice(1)}s`
  return `${heading}: ${known.slice(0, MAX_LISTED_NAMES).join(', ')}${more}.${didYouMean(typed, known)}`
}

/** Adds the existing names to the coordinator's error about an unknown cluster or host, if they can be read. */
export const withKnownNames = async (io: Io, error: CliError): Promise<CliError> => {
  const [, noun, typed = ''] = /^there is no (cluster|host) called (\S+) \(/.exec(error.message) ?? []
  if (noun === undefined || !isNotFoundError(error)) return error
  const known = await io
    .client()
    .call(noun === 'host' ? 'host.list' : 'cluster.list')
    .then(
      (all) => all.map(({ name }) => name),
      () => null,
    )
  return known === null ? error : new CliError(1, error.message, { remedy: suggestNames(noun, typed, known) })
}
