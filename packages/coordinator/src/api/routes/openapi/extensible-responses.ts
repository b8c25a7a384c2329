type Node = Readonly<Record<string, unknown>>

/** The parts of an OpenAPI document that contain schemas. */
type Document = {
  readonly components: { readonly schemas: Node }
  readonly paths: Readonly<Record<string, Readonly<Record<string, { readonly responses: Node }>>>>
}

const mapValues = <A, B>(
  record: Readonly<Record<string, A>>,
  map: (value: A, key: string) => B,
): Record<string, B> =>
  Object.fromEntries(Object.entries(record).map(([key, value]) => [key, map(value, key)]))

/**
 * Allows additional object properties, and turns each `enum` into an `x-extensible-enum` of the values known
 * so far.
 */
const makeExtensible = (node: unknown): unknown => {
  if (Array.isArray(node)) return node.map(makeExtensible)
  if (typeof node !== 'object' || node === null) return node
  const opened = mapValues(node as Node, makeExtensible)
  if (opened['additionalProperties'] === false) delete opened['additionalProperties']
  const { enum: values, ...rest } = opened
  return opened['type'] === 'string' && Array.isArray(values)
    ? { ...rest, 'x-extensible-enum': values }
    : opened
}

const refsIn = (node: unknown): string[] =>
  [...JSON.stringify(node).matchAll(/"#\/components\/schemas\/(\w+)"/g)].map(([, name = '']) => name)

/**
 * Makes a document's response schemas extensible, while requests stay strict. `unreferenced` lists response
 * schemas that no route refers to.
 */
export const withExtensibleResponses = <D extends Document>(
  document: D,
  unreferenced: readonly string[],
): D => {
  const { schemas } = document.components
  const allResponses = Object.values(document.paths).flatMap((path) =>
    Object.values(path).map(({ responses }) => responses),
  )
  const used = new Set([...unreferenced, ...refsIn(allResponses)])
  for (const name of used) for (const inner of refsIn(schemas[name] ?? {})) used.add(inner)
  return {
    ...document,
    components: {
      ...document.components,
      schemas: mapValues(schemas, (schema, name) => (used.has(name) ? makeExtensible(schema) : schema)),
    },
    paths: mapValues(document.paths, (path) =>
      mapValues(path, (operation) => ({ ...operation, responses: makeExtensible(operation.responses) })),
    ),
  }
}
