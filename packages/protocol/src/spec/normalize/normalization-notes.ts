import { createMessage } from '../../messages/format-message.ts'
import type { Finding } from '../../plan.ts'
import { lineOfPath, type YamlSource } from '../errors/spec-error.ts'
import type { NormalizedField } from './normalize-spec.ts'

/** Formats a value as one line of YAML. */
const toFlowYaml = (value: unknown): string => {
  if (Array.isArray(value)) return `[${value.map(toFlowYaml).join(', ')}]`
  if (typeof value !== 'object' || value === null) return String(value)
  const entries = Object.entries(value).map(([key, one]) => `${key}: ${toFlowYaml(one)}`)
  return entries.length === 0 ? '{}' : `{ ${entries.join(', ')} }`
}

const MAX_LENGTH = 100

const shortened = (value: unknown): string => {
  const text = toFlowYaml(value)
  return text.length > MAX_LENGTH ? `${text.slice(0, MAX_LENGTH)}…` : text
}

/** Returns a plan note for each field that was normalized. */
export const normalizationNotes = (
  source: YamlSource,
  fields: readonly NormalizedField[],
): readonly Finding[] =>
  fields.map(({ path, typed, read }) => {
    const at = { line: lineOfPath(source, path), field: path.map(String).join('.') }
    const message =
      typed === null
        ? createMessage('spec.left-out', at)
        : createMessage('spec.read-as', { ...at, typed: shortened(typed), read: shortened(read) })
    return { level: 'note', said: message, on: [] }
  })
