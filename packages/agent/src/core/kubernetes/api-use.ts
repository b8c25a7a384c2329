// Finds the API versions that Helm's stored manifests and the API server's metrics name.
import * as z from 'zod'
import { tryParseJson } from '@drover/protocol'

export type ManifestObject = { readonly apiVersion: string; readonly kind: string; readonly name: string }

/** Matches a key with a plain or quoted name as its value, in YAML or JSON. */
const entry = (key: string): string => `["']?${key}["']?[ \\t]*:[ \\t]*["']?([\\w.:/-]+)`

const indentOf = (text: string): string => /^( *)[^\s#]/m.exec(text)?.[1] ?? ''

/** Reads a key at the outermost level only, because references to other objects have the same keys. */
const outerValue = (block: string, key: string): string =>
  new RegExp(`^${indentOf(block)}${entry(key)}`, 'm').exec(block)?.[1] ?? ''

const nameIn = (document: string): string => {
  const found = new RegExp(`^${indentOf(document)}["']?metadata["']?[ \\t]*:(.*)`, 'm').exec(document)
  if (found === null) return ''
  const inline = new RegExp(`^\\s*\\{(?:[^{]*,)?\\s*${entry('name')}`).exec(found[1] ?? '')?.[1]
  return inline ?? outerValue(document.slice(found.index + found[0].length), 'name')
}

const JsonObjectSchema = z.lazy(() =>
  z.object({
    apiVersion: z.string(),
    kind: z.string(),
    metadata: z.object({ name: z.string().default('') }),
  }),
)

const fromJson = (document: string): ManifestObject | null => {
  const { data } = JsonObjectSchema.safeParse(tryParseJson(document.replaceAll(/^#.*/gm, '')))
  return data === undefined
    ? null
    : { apiVersion: data.apiVersion, kind: data.kind, name: data.metadata.name }
}

/** Lists the objects of a rendered chart. It needs no YAML parser, which the Drover agent doesn't have. */
export const objectsInManifest = (manifest: string): readonly ManifestObject[] =>
  manifest
    .split(/^---.*$/m)
    .map(
      (document) =>
        fromJson(document) ?? {
          apiVersion: outerValue(document, 'apiVersion'),
          kind: outerValue(document, 'kind'),
          name: nameIn(document),
        },
    )
    .filter(({ apiVersion, kind }) => apiVersion !== '' && kind !== '')

export type DeprecatedRequest = {
  readonly apiVersion: string
  readonly resource: string
  readonly removedIn: string
}

/** Reads `apiserver_requested_deprecated_apis`, and counts a subresource as its resource. */
export const deprecatedRequestsIn = (metrics: string): readonly DeprecatedRequest[] => {
  const lines = metrics.matchAll(/^apiserver_requested_deprecated_apis\{(.*)\} 1\b/gm)
  const requests = [...lines].map(([, labels = '']) => {
    const label = (name: string): string => new RegExp(`(?:^|,)${name}="([^"]*)"`).exec(labels)?.[1] ?? ''
    const apiVersion = [label('group'), label('version')].filter((part) => part !== '').join('/')
    return { apiVersion, resource: label('resource'), removedIn: label('removed_release') }
  })
  return [...new Map(requests.map((one) => [`${one.apiVersion} ${one.resource}`, one])).values()]
}
