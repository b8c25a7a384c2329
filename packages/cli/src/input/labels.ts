import { LABEL_SELECTOR_SYNTAX, type LabelSelector, parseLabelSelector } from '@drover/protocol/summary'
import { CliError } from '../cli-error.ts'
import { HostLabelsBodySchema } from '@drover/protocol'

export const selectorArgument = (text: string): LabelSelector => {
  const selector = parseLabelSelector(text)
  if ('matches' in selector) return selector
  throw new CliError(2, `${JSON.stringify(selector.invalid)} isn't a label selector`, {
    remedy: `Use ${LABEL_SELECTOR_SYNTAX}.`,
  })
}

export const parseLabels = (pairs: readonly string[]): Record<string, string> =>
  Object.fromEntries(
    pairs.map((pair) => {
      const at = pair.indexOf('=')
      if (at < 1) throw new CliError(2, `${JSON.stringify(pair)} isn't a label: use key=value`)
      return [pair.slice(0, at), pair.slice(at + 1)]
    }),
  )

/** Such a value is meant as several labels. */
const LABEL_LIST = /^[\w.-]*(?:,[\w./-]+=[\w.-]*)+$/

/** Throws unless a host can have this label. `word` is what the user typed. */
export const assertHostLabel = (word: string, key: string, value: string): void => {
  // A record schema skips the key `__proto__`, so the key is also checked on its own.
  const bodies = [{ remove: [key] }, { set: { [key]: value } }]
  if (!LABEL_LIST.test(value) && bodies.every((body) => HostLabelsBodySchema.safeParse(body).success)) return
  throw new CliError(2, `${JSON.stringify(word)} isn't a valid label`, {
    remedy:
      'A key has up to 63 letters, digits, dots, dashes and underscores. A value is one line of up to 253 characters, without braces. Put spaces between labels.',
  })
}
