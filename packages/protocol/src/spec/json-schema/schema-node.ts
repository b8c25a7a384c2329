/** The JSON Schema (draft 7) keywords that the generator reads or changes. Others pass through. */
export type SchemaNode = {
  readonly [keyword: string]: unknown
  readonly type?: string | readonly string[]
  readonly description?: string
  readonly pattern?: string
  readonly properties?: Readonly<Record<string, SchemaNode>>
  readonly additionalProperties?: SchemaNode | boolean
  readonly items?: SchemaNode
  readonly anyOf?: readonly SchemaNode[]
}

/**
 * Lets a node have more types. Each keyword applies only to values of its own type, so one node can describe
 * several forms, and editors report errors more precisely than for `anyOf`.
 */
export const withTypes = (node: SchemaNode, ...types: readonly string[]): SchemaNode =>
  node.type === undefined ? node : { ...node, type: [...new Set([node.type, types].flat())] }

export const withoutKeywords = (node: SchemaNode, ...keywords: readonly string[]): SchemaNode =>
  Object.fromEntries(Object.entries(node).filter(([keyword]) => !keywords.includes(keyword)))
