import { ClusterSpecSchema, type Fault, parseCidr } from '@drover/protocol'
import { isCollection, isMap, isScalar } from 'yaml'
import type * as z from 'zod'
import { nearest } from './edit-distance.ts'
import { faultsAt, type Path, type Source, type Wrong } from './fault.ts'
import { lookalikeIn } from './lookalikes.ts'
import { exampleOf, wordsFor } from './schema-words.ts'
import { keysAt } from './schema-keys.ts'
import { lineFault } from './syntax-oddity.ts'

type Issue = z.core.$ZodIssue

/** A spec issue, with the paths of fields that only appear to be missing because of it. */
type Told = Wrong & { readonly explains?: readonly string[] }

const nameOf = (path: Path): string => path.map(String).join('.')

/** Detects missing indentation: returns an earlier empty key whose section accepts this key. */
const ownerOf = ({ doc }: Source, path: Path, key: string): string | undefined => {
  const map: unknown = path.length === 0 ? doc.contents : doc.getIn(path, true)
  if (!isMap(map)) return undefined
  const names = map.items.map((item) => (isScalar(item.key) ? String(item.key.value) : ''))
  return names.slice(0, names.indexOf(key)).findLast((name, at) => {
    const value = map.items[at]?.value
    const isEmpty = value === null || (isScalar(value) && value.value === null)
    return isEmpty && keysAt(ClusterSpecSchema, [...path, name]).includes(key)
  })
}

const unknownKey = (source: Source, path: Path, key: string): Told | null => {
  const known = keysAt(ClusterSpecSchema, path)
  const odd = lookalikeIn(key)
  const meant = odd?.meant ?? nearest(key, known)
  const at = { path: [...path, key], explains: [nameOf([...path, meant ?? ''])] }
  if (odd !== null) return { ...at, reason: odd.reason }
  const owner = ownerOf(source, path, key)
  if (owner !== undefined && meant !== key) {
    const reason = `belongs to ${nameOf([...path, owner])}: indent this line by two spaces more than ${owner}`
    return { ...at, reason, explains: [nameOf([...path, owner, key])] }
  }
  return meant === null ? null : { ...at, reason: 'is unknown here', known }
}

/** Unknown keys that resemble no valid key become one error, so that the valid keys are listed once. */
const unknownKeys = (source: Source, path: Path, keys: readonly string[]): readonly Told[] => {
  const told = keys.slice(0, 100).map((key) => ({ key, fault: unknownKey(source, path, key) }))
  const [first, ...more] = told.flatMap(({ key, fault }) => (fault === null ? [key] : []))
  const faults = told.flatMap(({ fault }) => fault ?? [])
  if (first === undefined) return faults
  const known = keysAt(ClusterSpecSchema, path)
  const others = more.length === 0 ? '' : `, and so ${more.length === 1 ? 'is' : 'are'} ${listed(more)}`
  const valid = known.length === 0 ? '' : `; the valid keys are ${known.join(', ')}`
  return [...faults, { path: [...path, first], reason: `is unknown here${others}${valid}` }]
}

const listed = (names: readonly string[]): string =>
  names.length > 5 ? `${names.slice(0, 5).join(', ')} and ${String(names.length - 5)} more` : names.join(', ')

/** The union branch that matched deepest is taken as the intended one. Undefined if all failed at the top. */
const deepest = (branches: readonly (readonly Issue[])[]): Issue | undefined =>
  branches
    .flat()
    .filter(({ path, code }) => path.length > 0 || code === 'unrecognized_keys')
    .toSorted((a, b) => b.path.length - a.path.length)[0]

const valueAt = (source: Source, path: Path): unknown => {
  const found: unknown = path.length === 0 ? source.doc.contents : source.doc.getIn(path, true)
  if (isCollection(found)) return found.toJS(source.doc) as unknown
  return isScalar(found) && found.value !== null ? (found.source ?? found.value) : undefined
}

/** Builds the error for two ranges in one field, suggesting a line with the first usable one. */
const oneRange = (path: Path, value: unknown): string => {
  const ranges = [value].flat().flatMap((one) => String(one).split(/[\s,]+/))
  const range =
    ranges.find((one) => parseCidr(one)?.family === 4) ?? ranges.find((one) => parseCidr(one) !== null)
  const line = range === undefined ? exampleOf(path) : `${String(path.at(-1))}: ${range}`
  return `takes one range, as dual stack doesn't work yet: type ${line}`
}

const reasonFor = (issue: Issue, value: unknown): string => {
  const { path } = issue
  const text = typeof value === 'string' ? value : ''
  if (path[0] === 'network' && String(value).includes(',')) return oneRange(path, value)
  const isLine = keysAt(ClusterSpecSchema, path).some((key) => text.startsWith(key))
  return (isLine ? lineFault(text) : null) ?? wordsFor(issue)
}

const wrongOf = (source: Source, issue: Issue): readonly Told[] => {
  if (issue.code === 'unrecognized_keys') return unknownKeys(source, issue.path, issue.keys)
  const meant = issue.code === 'invalid_union' ? deepest(issue.errors) : undefined
  if (meant !== undefined) return wrongOf(source, { ...meant, path: [...issue.path, ...meant.path] })
  const { path } = issue
  const value = valueAt(source, path)
  const isMissing = path.length > 0 && value === undefined && issue.code === 'invalid_type'
  return [{ path, value, reason: isMissing ? `is missing: add ${exampleOf(path)}` : reasonFor(issue, value) }]
}

/** Converts zod issues to spec errors, each with its position, value and the closest valid key. */
export const schemaFaults = (source: Source, issues: readonly Issue[]): readonly Fault[] => {
  const told = issues.slice(0, 100).flatMap((issue) => wrongOf(source, issue))
  const explained = new Set(told.flatMap(({ explains = [] }) => explains))
  return faultsAt(
    source,
    told.filter(({ path, explains }) => explains !== undefined || !explained.has(nameOf(path))),
  )
}
