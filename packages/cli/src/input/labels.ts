import { LABEL_SELECTOR_SYNTAX, type LabelSelector, parseLabelSelector } from '@drover/protocol/summary'
import { CliError } from '../cli-error.ts'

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
