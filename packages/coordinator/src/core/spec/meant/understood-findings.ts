import { type Finding, say } from '@drover/protocol'
import { lineOf, type Source } from '../fault.ts'
import type { Understood } from './read-as-meant.ts'

/** Formats a value as one line of YAML. */
const flow = (value: unknown): string => {
  if (Array.isArray(value)) return `[${value.map(flow).join(', ')}]`
  if (typeof value !== 'object' || value === null) return String(value)
  const entries = Object.entries(value).map(([key, one]) => `${key}: ${flow(one)}`)
  return entries.length === 0 ? '{}' : `{ ${entries.join(', ')} }`
}

const MOST = 100

const shortened = (value: unknown): string => {
  const text = flow(value)
  return text.length > MOST ? `${text.slice(0, MOST)}…` : text
}

/** Returns a plan note for each field that was normalized. */
export const understoodFindings = (source: Source, understood: readonly Understood[]): readonly Finding[] =>
  understood.map(({ path, typed, read }) => {
    const at = { line: lineOf(source, path), field: path.map(String).join('.') }
    const said =
      typed === null
        ? say('spec.left-out', at)
        : say('spec.read-as', { ...at, typed: shortened(typed), read: shortened(read) })
    return { level: 'note', said, on: [] }
  })
