import type { Io } from './io.ts'
import { jsonText } from './render/text/json.ts'
import { repeatContext } from './repeat-context.ts'

/**
 * Reports a command's result: `value` with `-o json`, and `text` otherwise. The value is printed when the
 * command ends, also if it fails, and a later call replaces it. So a command can build on another one's code
 * and still print one document.
 */
export const printResult = (io: Io, value: unknown, text = ''): void =>
  io.json === undefined ? io.out(text) : io.json.setResult(value)

/** Writes output that is already in the requested format, such as a list or one document of a stream. */
export const printFormatted = (io: Io, text: string): void => (io.json?.write ?? io.out)(text)

/** `io` passes everything through until `useJson` is called. `finish` prints the result, if there is one. */
export type Output = {
  readonly io: Io
  readonly useJson: () => void
  readonly useVerbose: () => void
  /** Makes the commands that Drover suggests repeat `--context`. */
  readonly useContext: (name: string) => void
  readonly finish: () => void
}

/**
 * Implements `-o json` for all commands: standard output is reserved for JSON, and text goes to standard
 * error.
 */
export const createOutput = (base: Io): Output => {
  let json: Io['json']
  let result: unknown
  let isVerbose = false
  let context: string | undefined
  const withContext = (text: string): string => (context === undefined ? text : repeatContext(text, context))
  const err = (text: string): void => base.err(withContext(text))
  // Redirected output may be a spec, a kubeconfig or a log, which must stay as it is.
  const out = (text: string): void => base.out(base.isTerminal ? withContext(text) : text)
  return {
    io: {
      ...base,
      out: (text) => (json === undefined ? out(text) : err(text)),
      err,
      get json() {
        return json
      },
      get isVerbose() {
        return isVerbose
      },
      get columns() {
        // Lines are wrapped before they get the option, and must still fit afterwards.
        const added = context === undefined ? 0 : ` --context ${context}`.length
        return base.columns > 2 * added ? base.columns - added : base.columns
      },
      get rows() {
        return base.rows
      },
    },
    useJson: () => {
      json = { write: base.out, setResult: (value) => void (result = value) }
    },
    useVerbose: () => void (isVerbose = true),
    useContext: (name) => void (context = name),
    finish: () => {
      if (result !== undefined) base.out(jsonText(result))
    },
  }
}

export const DRY_RUN_NOTICE = 'This was a dry run: nothing was changed.'
