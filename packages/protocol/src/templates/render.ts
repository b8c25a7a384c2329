import { type Document, isMap, parseDocument, Scalar } from 'yaml'
import type { SpecFiles } from '../spec/parse/inline-files.ts'
import { isYamlKeyInManifest, mapYamlStrings, type StringMapper } from '../text/map-yaml-strings.ts'
import {
  fillPlaceholders,
  hasPlaceholderSyntax,
  literalOf,
  parseLabelPlaceholder,
  type TemplateHost,
  withType,
} from './placeholders.ts'
import { isHelmValue, takesOnlyText } from './yaml-places.ts'

/** The text of a template or spec, and the contents of the files that it names. */
export type SpecSource = { readonly text: string; readonly files: SpecFiles }

const isYamlFile = (name: unknown): boolean => typeof name === 'string' && /\.(?:ya?ml|json)$/i.test(name)

const nestsYaml: StringMapper['nestsYaml'] = (key, sibling) =>
  key === 'content'
    ? isYamlFile(sibling('path'))
    : key === 'manifest' || key === 'values' || isYamlKeyInManifest(key)

const isLiteral = (text: string, replaced: string): boolean =>
  literalOf(replaced, parseLabelPlaceholder(text)?.type) === replaced

/**
 * Applies `replace` to each string that may have a placeholder. A YAML file that can't be parsed is passed to
 * `onInvalid`, and stays as it is.
 */
export const mapTemplateStrings = (
  { text, files }: SpecSource,
  replace: StringMapper['replace'],
  onInvalid: (file: string) => void = () => undefined,
): SpecSource => {
  const mapper = { mayChange: hasPlaceholderSyntax, replace, isLiteral, nestsYaml }
  const mapFile = (name: string, content: string): string => {
    const mapped = isYamlFile(name) ? mapYamlStrings(content, mapper) : replace(content)
    if (mapped === null) onInvalid(name)
    return mapped ?? content
  }
  return {
    text: mapYamlStrings(text, mapper) ?? text,
    files: Object.fromEntries(Object.entries(files).map(([name, content]) => [name, mapFile(name, content)])),
  }
}

const doubleQuotedScalar = (text: string): Scalar =>
  Object.assign(new Scalar(text), { type: Scalar.QUOTE_DOUBLE })

/** The values that Drover supplies when it renders a template. `version` replaces a channel such as `stable`. */
type RenderTarget = {
  readonly host: TemplateHost
  readonly cluster: string
  readonly version?: string
  /** Set for a revision that was approved while every untyped placeholder gave text. */
  readonly keepsText?: boolean
}

const setOwnFields = (document: Document, { host, cluster, version }: RenderTarget): void => {
  const { contents } = document
  if (!isMap(contents)) return
  for (const key of ['template', 'select', 'cluster']) contents.delete(key)
  contents.items.unshift(document.createPair('cluster', doubleQuotedScalar(cluster)))
  if (!isMap(contents.get('servers'))) contents.set('servers', document.createNode({}))
  contents.setIn(['servers', 'names'], document.createNode([doubleQuotedScalar(host.name)], { flow: true }))
  if (!contents.has('storesBackups')) contents.set('storesBackups', 'false')
  if (version !== undefined)
    contents.setIn(isMap(contents.get('k3s')) ? ['k3s', 'version'] : ['k3s'], version)
}

/** Helm takes the text "false" for true, so a chart gets an untyped label that is true or false as a boolean. */
const withBooleanValues = (template: SpecSource, host: TemplateHost): SpecSource =>
  mapTemplateStrings(template, (text, place) => {
    const label = parseLabelPlaceholder(text)
    if (label === null || label.type !== undefined || place === undefined) return text
    const isKey = place.keys.at(-1) === text
    const isBoolean = /^(?:true|false)$/i.test(fillPlaceholders(text, host))
    return isBoolean && !isKey && isHelmValue(place) && !takesOnlyText(place) ? withType(text, 'bool') : text
  })

/** Renders a valid template into the ordinary spec of one host's cluster. */
export const renderTemplate = (template: SpecSource, target: RenderTarget): SpecSource => {
  const typed = target.keepsText === true ? template : withBooleanValues(template, target.host)
  const { text, files } = mapTemplateStrings(typed, (part) => fillPlaceholders(part, target.host))
  // The failsafe schema reads every scalar as a string, so words such as `0644` and `yes` are written back
  // unchanged.
  const document = parseDocument(text, { schema: 'failsafe', logLevel: 'silent' })
  setOwnFields(document, target)
  return { text: document.toString({ lineWidth: 0, doubleQuotedMinMultiLineLength: 40 }), files }
}
