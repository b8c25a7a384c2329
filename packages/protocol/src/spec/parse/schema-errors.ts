import { isCollection, isMap, isScalar } from 'yaml'
import type * as z from 'zod'
import { parseCidr } from '../../net/cidr.ts'
import { ClusterSpecSchema } from '../../resources/cluster-spec.ts'
import type { FieldError } from '../../resources/problem.ts'
import { closestMatch } from '../../text/closest-match.ts'
import { findLookalike } from '../errors/find-lookalike.ts'
import { locateIssues, type SpecIssue, type SpecPath, type YamlSource } from '../errors/spec-error.ts'
import { findOption } from '../options/options.ts'
import { ownedOptionReason } from '../options/owned-options.ts'
import { describeSchemaIssue, fieldExampleOf } from './schema-messages.ts'
import { allowsFractionAt, schemaKeysAt } from './schema-keys.ts'
import { explainLineMistake } from '../errors/syntax-error.ts'

type Issue = z.core.$ZodIssue

/**
 * A spec issue. `explains` lists the fields that only seem to be missing because of it, e.g. after a
 * misspelled key. Those aren't reported.
 */
type SchemaIssue = SpecIssue & { readonly explains?: readonly string[] }

const nameOf = (path: SpecPath): string => path.map(String).join('.')

/** Detects missing indentation: returns an earlier empty key whose section accepts this key. */
const intendedParentOf = ({ doc }: YamlSource, path: SpecPath, key: string): string | undefined => {
  const map: unknown = path.length === 0 ? doc.contents : doc.getIn(path, true)
  if (!isMap(map)) return undefined
  const names = map.items.map((item) => (isScalar(item.key) ? String(item.key.value) : ''))
  return names.slice(0, names.indexOf(key)).findLast((name, at) => {
    const value = map.items[at]?.value
    const isEmpty = value === null || (isScalar(value) && value.value === null)
    return isEmpty && schemaKeysAt(ClusterSpecSchema, [...path, name]).includes(key)
  })
}

/** Says where a k3s option belongs, or what replaces it. */
const placeOfK3sOption = (name: string): string | undefined => {
  const owned = ownedOptionReason(name, '')
  if (owned !== undefined) return `is a k3s option. ${owned.replace(/^isn't/, "It isn't")}`
  return findOption(name, '') === undefined
    ? undefined
    : `is a k3s option: move it under options, at the top level, as in options: { ${name}: … }`
}

const unknownKey = (source: YamlSource, path: SpecPath, key: string): SchemaIssue | null => {
  const known = schemaKeysAt(ClusterSpecSchema, path)
  const lookalike = findLookalike(key)
  const intended = lookalike?.corrected ?? closestMatch(key, known)
  const at = { path: [...path, key], explains: [nameOf([...path, intended ?? ''])] }
  if (lookalike !== null) return { ...at, reason: lookalike.reason }
  const parent = intendedParentOf(source, path, key)
  if (parent !== undefined && intended !== key) {
    const reason = `belongs to ${nameOf([...path, parent])}: indent this line by two spaces more than ${parent}`
    return { ...at, reason, explains: [nameOf([...path, parent, key])] }
  }
  if (intended !== null) return { ...at, reason: 'is unknown here', known }
  const place = placeOfK3sOption(key)
  return place === undefined ? null : { ...at, reason: place }
}

/** Unknown keys that resemble no valid key become one error, so that the valid keys are listed once. */
const unknownKeys = (source: YamlSource, path: SpecPath, keys: readonly string[]): readonly SchemaIssue[] => {
  const found = keys.slice(0, 100).map((key) => ({ key, fault: unknownKey(source, path, key) }))
  const [first, ...more] = found.flatMap(({ key, fault }) => (fault === null ? [key] : []))
  const faults = found.flatMap(({ fault }) => fault ?? [])
  if (first === undefined) return faults
  const known = schemaKeysAt(ClusterSpecSchema, path)
  const others =
    more.length === 0 ? '' : `, and so ${more.length === 1 ? 'is' : 'are'} ${formatFirstNames(more)}`
  const valid = known.length === 0 ? '' : `; the valid keys are ${known.join(', ')}`
  return [...faults, { path: [...path, first], reason: `is unknown here${others}${valid}` }]
}

const formatFirstNames = (names: readonly string[]): string =>
  names.length > 5 ? `${names.slice(0, 5).join(', ')} and ${String(names.length - 5)} more` : names.join(', ')

/** Returns -1 for a branch that failed at the top level. */
const depthOf = (branch: readonly Issue[]): number =>
  Math.max(
    -1,
    ...branch.map(({ path, code }) => (path.length > 0 || code === 'unrecognized_keys' ? path.length : -1)),
  )

/** Returns the issues of the union branch that matched deepest, which is probably the intended one. */
const intendedBranchOf = (branches: readonly (readonly Issue[])[]): readonly Issue[] | undefined =>
  branches.filter((branch) => depthOf(branch) >= 0).toSorted((a, b) => depthOf(b) - depthOf(a))[0]

const valueAt = (source: YamlSource, path: SpecPath): unknown => {
  const found: unknown = path.length === 0 ? source.doc.contents : source.doc.getIn(path, true)
  if (isCollection(found)) return found.toJS(source.doc) as unknown
  return isScalar(found) && found.value !== null ? (found.source ?? found.value) : undefined
}

/** Builds the error for two CIDRs in one field. It suggests a line with only one of them, preferring IPv4. */
const oneRange = (path: SpecPath, value: unknown): string => {
  const ranges = [value].flat().flatMap((one) => String(one).split(/[\s,]+/))
  const range =
    ranges.find((one) => parseCidr(one)?.family === 4) ?? ranges.find((one) => parseCidr(one) !== null)
  const line = range === undefined ? fieldExampleOf(path) : `${String(path.at(-1))}: ${range}`
  return `takes one range, as dual stack doesn't work yet: type ${line}`
}

const reasonFor = (issue: Issue, value: unknown): string => {
  const { path } = issue
  const text = typeof value === 'string' ? value : ''
  if (path[0] === 'network' && String(value).includes(',')) return oneRange(path, value)
  if (issue.code === 'invalid_type' && allowsFractionAt(ClusterSpecSchema, path)) return 'must be a number'
  const isLine = schemaKeysAt(ClusterSpecSchema, path).some((key) => text.startsWith(key))
  return (isLine ? explainLineMistake(text) : null) ?? describeSchemaIssue(issue)
}

const toSpecIssues = (source: YamlSource, issue: Issue): readonly SchemaIssue[] => {
  if (issue.code === 'unrecognized_keys') return unknownKeys(source, issue.path, issue.keys)
  const intended = issue.code === 'invalid_union' ? intendedBranchOf(issue.errors) : undefined
  if (intended !== undefined)
    return intended
      .slice(0, 100)
      .flatMap((one) => toSpecIssues(source, { ...one, path: [...issue.path, ...one.path] }))
  const { path } = issue
  const value = valueAt(source, path)
  const isMissing = path.length > 0 && value === undefined && issue.code === 'invalid_type'
  return [
    { path, value, reason: isMissing ? `is missing: add ${fieldExampleOf(path)}` : reasonFor(issue, value) },
  ]
}

/** Converts zod issues to spec errors, each with its position, value and the closest valid key. */
export const schemaErrors = (source: YamlSource, issues: readonly Issue[]): readonly FieldError[] => {
  const found = issues.slice(0, 100).flatMap((issue) => toSpecIssues(source, issue))
  const explained = new Set(found.flatMap(({ explains = [] }) => explains))
  return locateIssues(
    source,
    found.filter(({ path, explains }) => explains !== undefined || !explained.has(nameOf(path))),
  )
}
