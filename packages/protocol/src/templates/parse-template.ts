import { isMap, isScalar, isSeq } from 'yaml'
import { ClusterNameSchema, NameSchema } from '../base/ids.ts'
import { LabelsSchema } from '../resources/label-spec.ts'
import type { FieldError } from '../resources/problem.ts'
import { checkSpecOffline, type SpecRemark } from '../spec/check-offline.ts'
import { locateIssue, locateIssues, type SpecIssue, type YamlSource } from '../spec/errors/spec-error.ts'
import { readYaml } from '../spec/parse/read-yaml.ts'
import { normalizePastedYaml } from '../text/normalize-pasted-text.ts'
import {
  fillPlaceholders,
  findMalformedPlaceholder,
  findMistypedLabel,
  hasPlaceholderSyntax,
  HOST_NAME_PLACEHOLDER,
  missingLabelsOf,
  placeholdersIn,
  type TemplateHost,
} from './placeholders.ts'
import { mapTemplateStrings, renderTemplate, type SpecSource } from './render.ts'
import { findPlaceholderWarnings } from './placeholder-warnings.ts'

/** A valid template. */
export type Template = SpecSource & {
  readonly name: string
  /** The labels that a host must have. */
  readonly select: Readonly<Record<string, string>>
  /** The name of each cluster, with placeholders. */
  readonly cluster: string
  /** All placeholders in the text and its files, sorted. */
  readonly placeholders: readonly string[]
}

type ParsedTemplate = {
  readonly template: Template | null
  readonly errors: readonly FieldError[]
  readonly remarks: readonly SpecRemark[]
}

/** A label's value is text, even if it looks like a number. */
const scalarTextOf = (node: unknown): unknown => (isScalar(node) ? (node.source ?? node.value) : node)

const headerOf = ({ doc }: YamlSource) => {
  const select: unknown = doc.get('select', true)
  return {
    name: NameSchema.safeParse(scalarTextOf(doc.get('template', true))).data,
    select: LabelsSchema.safeParse(
      isMap(select)
        ? Object.fromEntries(select.items.map(({ key, value }) => [scalarTextOf(key), scalarTextOf(value)]))
        : null,
    ).data,
    cluster: scalarTextOf(doc.get('cluster', true)) ?? HOST_NAME_PLACEHOLDER,
  }
}

const ONE_HOST = 'each cluster of a template has one host, which select chooses: remove this'

const headerIssuesOf = (source: YamlSource): readonly SpecIssue[] => {
  const { name, select = {}, cluster } = headerOf(source)
  const { doc } = source
  const checks: readonly (readonly [isWrong: boolean, path: readonly string[], reason: string])[] = [
    [name === undefined, ['template'], "must be the template's name: lower-case letters, digits and dashes"],
    [
      Object.keys(select).length === 0,
      ['select'],
      'must list the labels of its hosts, such as { role: shop }',
    ],
    [
      typeof cluster !== 'string' || placeholdersIn(cluster).length === 0,
      ['cluster'],
      'needs a placeholder, so that each host gets its own name, such as shop-${label:shop}',
    ],
    [
      hasPlaceholderSyntax(String(isMap(doc.get('k3s')) ? doc.getIn(['k3s', 'version']) : doc.get('k3s'))),
      ['k3s', 'version'],
      "can't have a placeholder: use one template for each version",
    ],
    [!isMap(doc.get('servers') ?? doc.contents), ['servers'], ONE_HOST],
    ...[['servers', 'names'], ['servers', 'select'], ['servers', 'count'], ['agents'], ['repair']].map(
      (path) => [doc.hasIn(path), path, ONE_HOST] as const,
    ),
  ]
  return checks.flatMap(([isWrong, path, reason]) => (isWrong ? [{ path, reason }] : []))
}

const errorWithoutLocation = (reason: string): FieldError => ({
  path: '',
  line: null,
  column: null,
  value: null,
  reason,
  nearest: null,
})

const scanPlaceholders = (template: SpecSource) => {
  const found = new Set<string>()
  const errors: FieldError[] = []
  const scan = (text: string): string => {
    for (const placeholder of placeholdersIn(text)) found.add(placeholder)
    const malformed = findMalformedPlaceholder(text)
    if (malformed !== undefined)
      errors.push(
        errorWithoutLocation(
          `${malformed} isn't a placeholder: use \${host:name}, \${label:KEY}, \${label:KEY|bool}, \${label:KEY|number} or \${label:KEY|text}, or write $$ for the text itself`,
        ),
      )
    return text
  }
  mapTemplateStrings(template, scan, (file) =>
    errors.push(
      errorWithoutLocation(
        `${file} isn't valid YAML. Inside brackets, a value with a placeholder needs quotes`,
      ),
    ),
  )
  const mistyped = findMistypedLabel([...found], { name: '', labels: {} })
  if (mistyped !== undefined)
    errors.push(errorWithoutLocation(`the default of the label ${mistyped.key} must be ${mistyped.expected}`))
  return { placeholders: [...found].toSorted(), errors }
}

const pathOf = ({ path }: FieldError): readonly (string | number)[] =>
  path === '' ? [] : path.split('.').map((part) => (/^\d+$/.test(part) ? Number(part) : part))

/** True if an error is in a field that can only be validated with a real host's labels. */
const dependsOnHost = ({ doc }: YamlSource, error: FieldError): boolean => {
  const node: unknown = doc.getIn(pathOf(error), true)
  if (error.path === 'cluster' || error.path.startsWith('nodes.')) return true
  const hasPlaceholder = (isScalar(node) || isSeq(node)) && hasPlaceholderSyntax(JSON.stringify(node))
  return hasPlaceholder && !/\.(?:manifest|values)$/.test(error.path)
}

/** A host that has every label that the template needs. */
const sampleHostFor = ({ placeholders, select }: Template): TemplateHost => {
  const needed = missingLabelsOf(placeholders, { name: '', labels: select })
  const sampleOf = (key: string): string =>
    ['value', 'true'].find(
      (value) => findMistypedLabel(placeholders, { name: '', labels: { [key]: value } }) === undefined,
    ) ?? '1'
  return {
    name: 'host',
    labels: { ...select, ...Object.fromEntries(needed.map((key) => [key, sampleOf(key)])) },
  }
}

const checkSample = (source: YamlSource, template: Template): ParsedTemplate => {
  const host = sampleHostFor(template)
  const { text, files } = renderTemplate(template, { host, cluster: 'sample' })
  const checked = checkSpecOffline(text, files, { mayBeRunning: true })
  const name = ClusterNameSchema.safeParse(fillPlaceholders(template.cluster, host)).error?.issues[0]
  const errors = [
    ...locateIssues(source, name === undefined ? [] : [{ path: ['cluster'], reason: name.message }]),
    ...checked.errors
      .filter((error) => !dependsOnHost(source, error))
      .map((error) => {
        const { line, column } = locateIssue(source, { path: pathOf(error), reason: error.reason })
        return { ...error, line, column }
      }),
  ]
  const remarks = [
    ...checked.remarks.filter(({ level }) => level === 'warning'),
    ...findPlaceholderWarnings(template).map((message) => ({ level: 'warning', message }) as const),
  ]
  return { template: errors.length === 0 ? template : null, errors, remarks }
}

const invalidTemplate = (errors: readonly FieldError[]): ParsedTemplate => ({
  template: null,
  errors,
  remarks: [],
})

const parseText = (text: string, files: SpecSource['files']): ParsedTemplate => {
  const { source, faults } = readYaml(text)
  if (faults.length > 0) return invalidTemplate(faults)
  const { name = '', select = {}, cluster } = headerOf(source)
  const scanned = scanPlaceholders({ text, files })
  const errors = [...locateIssues(source, headerIssuesOf(source)), ...scanned.errors]
  if (errors.length > 0) return invalidTemplate(errors)
  return checkSample(source, {
    text,
    files,
    name,
    select,
    cluster: cluster as string,
    placeholders: scanned.placeholders,
  })
}

/**
 * Parses a template, and checks everything that doesn't depend on a host. It never throws. Pasted text is
 * cleaned up only if it is invalid without that.
 */
export const parseTemplate = ({ text, files }: SpecSource): ParsedTemplate => {
  const parsed = parseText(text, files)
  return parsed.template === null ? parseText(normalizePastedYaml(text), files) : parsed
}
