import { parseAllDocuments } from 'yaml'

/** Matches an image such as `quay.io/jetstack/solver:v1.2`, alone or as the value of a flag. */
const IMAGE_REFERENCE =
  /^(?:--[\w-]+=)?([a-z0-9][\w.:-]*(?:\/[a-z0-9][\w.-]*)+:v?\d[\w.-]*(?:@sha256:[0-9a-f]{64})?)$/

const stringsIn = (value: unknown, key = ''): readonly (readonly [key: string, text: string])[] => {
  if (typeof value === 'string') return [[key, value]]
  if (Array.isArray(value)) return value.flatMap((item) => stringsIn(item, key))
  if (typeof value !== 'object' || value === null) return []
  // Skip the `data` of ConfigMaps and Secrets, which doesn't define containers.
  return Object.entries(value).flatMap(([name, inner]) => (name === 'data' ? [] : stringsIn(inner, name)))
}

/** Normalises an image name the way containerd does: with its registry, and with its digest or else its tag. */
export const normalizeImageName = (image: string): string => {
  const [, name = '', tag = ':latest', digest] = /^(.*?)(:[\w.-]+)?(@.*)?$/.exec(image) ?? []
  const withRegistry = /^(?:[^/]*[.:][^/]*|localhost)\//.test(name) ? name : `docker.io/${name}`
  return `${withRegistry.replace(/^docker\.io\/(?=[^/]+$)/, 'docker.io/library/')}${digest ?? tag}`
}

/**
 * Finds the container images that Kubernetes objects use. For charts, it also searches container flags and
 * environment variables, because that is how a Kubernetes operator is told which images to start later.
 */
export const findImages = (objects: string, of: 'chart' | 'manifest'): readonly string[] => {
  const texts = parseAllDocuments(objects, { logLevel: 'silent', uniqueKeys: false }).flatMap((one) =>
    stringsIn(one.toJS()),
  )
  const images = texts.flatMap(([key, text]) => {
    if (key === 'image' && text !== '') return [text]
    return of === 'chart' && ['args', 'command', 'value'].includes(key)
      ? (IMAGE_REFERENCE.exec(text)?.[1] ?? [])
      : []
  })
  return [...new Set(images.map(normalizeImageName))].toSorted()
}
