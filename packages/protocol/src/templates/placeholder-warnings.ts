// These mistakes are only warnings, because earlier releases accepted such templates.
import type { StringPlace } from '../text/map-yaml-strings.ts'
import {
  type LabelPlaceholder,
  literalOf,
  parseLabelPlaceholder,
  placeholdersIn,
  withType,
} from './placeholders.ts'
import { mapTemplateStrings, type SpecSource } from './render.ts'
import { isHelmValue, takesOnlyText } from './yaml-places.ts'

const LOOKALIKE =
  /(?<![${])(?:\$ ?\{\{?|\{\{|\$\() *(?:(?:labels?|lable) *: *[a-z][\w./|-]*(?: *:-[^{}\n]*)?|host *: *name) *(?:\}\}?|\))/gi

const findLookalikes = ({ text, files }: SpecSource): readonly string[] =>
  [text, ...Object.values(files)]
    .flatMap((content) => content.match(LOOKALIKE) ?? [])
    .filter((found) => placeholdersIn(found).length === 0)
    .map(
      (found) =>
        `${found} isn't a placeholder, so every box gets it as text: write \${label:KEY} or \${host:name}, in lower case and without spaces`,
    )

/** Helm and Jinja write a type after the default, where it is a part of the default's text. */
const TYPE_AFTER_DEFAULT = /^(.*?) *\| *(?:(bool|boolean)|number|integer|(?:int|float)(?:64)?) *$/i

const findTypesAfterDefaults = ({ text, files }: SpecSource): readonly string[] =>
  [text, ...Object.values(files)].flatMap(placeholdersIn).flatMap((found) => {
    const { key, fallback = '' } = parseLabelPlaceholder(found) ?? {}
    const [, value, bool] = TYPE_AFTER_DEFAULT.exec(fallback) ?? []
    if (value === undefined) return []
    const typed = `\${label:${String(key)}|${bool === undefined ? 'number' : 'bool'}:-${value}}`
    return `${found} has its type after the default, so it gives the text "${fallback}": write ${typed}`
  })

/** The spec's own fields are validated for each box, but the YAML under these keys isn't. */
const UNCHECKED_KEYS = new Set(['values', 'manifest', 'content'])

const likelyTypeOf = ({ fallback = '' }: LabelPlaceholder, place: StringPlace): string | undefined => {
  const { keys, isPlain } = place
  if (TYPE_AFTER_DEFAULT.test(fallback) || takesOnlyText(place)) return undefined
  if (/enabled?$|disabled?$/i.test(String(keys.at(-1)))) return 'bool'
  if (/^(?:replicas|replicaCount|port|containerPort|nodePort)$/.test(String(keys.at(-1)))) return 'number'
  return isPlain ? ['bool', 'number'].find((type) => literalOf(fallback, type) === fallback) : undefined
}

const findUntypedValues = ({ text, files }: SpecSource): readonly string[] => {
  const warnings: string[] = []
  const check = (value: string, place?: StringPlace): string => {
    const label = parseLabelPlaceholder(value)
    if (label === null || label.type !== undefined || place === undefined) return value
    const type = likelyTypeOf(label, place)
    if (type === undefined) return value
    const effect =
      type === 'bool' && isHelmValue(place)
        ? 'for any label but true and false, and Helm takes the text "off" for true'
        : `instead of a ${type === 'bool' ? 'boolean' : type}`
    warnings.push(`${place.keys.join('.')}: ${value} gives text ${effect}: write ${withType(value, type)}`)
    return value
  }
  mapTemplateStrings({ text: '', files }, check)
  mapTemplateStrings({ text, files: {} }, (value, place) =>
    place?.keys.some((key) => UNCHECKED_KEYS.has(key)) === true ? check(value, place) : value,
  )
  return warnings
}

export const findPlaceholderWarnings = (template: SpecSource): readonly string[] => [
  ...new Set([
    ...findLookalikes(template),
    ...findTypesAfterDefaults(template),
    ...findUntypedValues(template),
  ]),
]
