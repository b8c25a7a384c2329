import type { FieldError } from '@drover/protocol'
import { sanitizeLine, sanitizeText } from '../../sanitize-text.ts'
import type { CliError } from '../../cli-error.ts'

/** Renders a command's error: one line per validation fault, then the message, then the remedy. */
export const renderError = (error: CliError): string =>
  [
    ...error.faults.map(faultText),
    sanitizeText(`drover: ${error.message}\n`),
    error.remedy === '' ? '' : sanitizeText(`${error.remedy}\n`),
  ].join('')

const faultText = (fault: FieldError): string => {
  const position = fault.line === null ? '' : `line ${String(fault.line)}:${String(fault.column ?? 1)} `
  const value = fault.value === null ? '' : ` (${fault.value})`
  const nearest = fault.nearest === null ? '' : `; did you mean ${fault.nearest}?`
  return `  ${sanitizeLine(`${position}${fault.path}: ${fault.reason}${value}${nearest}`)}\n`
}
