import { API_LEVEL } from '@drover/protocol'
import swagger, { type SwaggerTransform, type SwaggerTransformObject } from '@fastify/swagger'
import { createJsonSchemaTransform, createJsonSchemaTransformObject } from 'fastify-type-provider-zod'
import type { $ZodType, JSONSchema } from 'zod/v4/core'
import { describeRoutes, type OpenApiOperation } from './describe-routes.ts'
import { OPENAPI_TAGS } from './tags.ts'
import type { Api } from '../../types.ts'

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
const withExtensibleResponses = <D extends Document>(document: D, unreferenced: readonly string[]): D => {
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

const DESCRIPTION = `Turns bare Linux hosts into highly available k3s clusters.

Send an API token with each request: \`Authorization: Bearer drvp1_…\`. Every error has the form \`Problem\`: branch on its \`code\`, show its \`message\`.
This describes API level ${String(API_LEVEL)}: send it in the header \`Drover-Api-Level\`. Responses are extensible, so ignore fields and states that you don't know, and show the \`text\` of a message whose code you don't know. Requests are strict. Times are milliseconds since 1970.`

/**
 * Generates OpenAPI 3.1 from the same schemas and tables that the handlers are checked against, with this
 * coordinator's `urls` as servers. A script also writes it to openapi/openapi.json, and CI checks that file.
 */
export const useOpenApi = async (app: Api, urls: readonly string[]): Promise<void> => {
  await app.register(swagger, {
    openapi: {
      openapi: '3.1.0',
      info: {
        title: 'Drover',
        version: 'v1',
        description: DESCRIPTION,
        license: { name: 'MIT', identifier: 'MIT' },
      },
      servers: urls.map((url) => ({ url })),
      tags: [...new Set(Object.values(OPENAPI_TAGS))],
      components: {
        securitySchemes: {
          token: { type: 'http', scheme: 'bearer', description: 'An API token: `drover token create`' },
          ticket: {
            type: 'http',
            scheme: 'bearer',
            description: 'The ticket of an order, which only its host has',
          },
        },
      },
    },
    transform,
    transformObject,
  })
}

/** Adds the discriminator property to discriminated unions, and declares the keys that a record requires. */
const override = ({
  zodSchema,
  jsonSchema,
}: {
  zodSchema: $ZodType
  jsonSchema: JSONSchema.BaseSchema
}): void => {
  const { def } = zodSchema._zod
  if (def.type === 'union' && 'discriminator' in def)
    Object.assign(jsonSchema, { discriminator: { propertyName: def.discriminator } })
  const { required, additionalProperties = {} } = jsonSchema
  if (def.type === 'record' && required !== undefined)
    jsonSchema.properties = Object.fromEntries(required.map((key) => [key, additionalProperties]))
}

const config = { zodToJsonConfig: { override } }
const transform: SwaggerTransform = createJsonSchemaTransform(config)
const emit = createJsonSchemaTransformObject(config)

type OpenApiJson = {
  readonly components: { readonly schemas: Record<string, unknown> }
  readonly paths: Readonly<Record<string, Readonly<Record<string, OpenApiOperation>>>>
}

const transformObject: SwaggerTransformObject = (document) => {
  const emitted = emit(document) as unknown as OpenApiJson
  const merged = mergeDuplicateSchemas(
    JSON.stringify(withExtensibleResponses(emitted, [...ALWAYS_KEPT_SCHEMAS, 'Problem'])),
  )
  // Sort the schemas, because they are emitted in module load order, which any new import may change.
  const schemas = Object.entries(merged.components.schemas).toSorted(([a], [b]) => (a < b ? -1 : 1))
  return withoutUnused({
    ...merged,
    components: { ...merged.components, schemas: Object.fromEntries(schemas) },
    paths: describeRoutes(merged.paths),
  }) as unknown as ReturnType<SwaggerTransformObject>
}

/** Merges each schema's input and output versions when they are identical. */
const mergeDuplicateSchemas = (json: string): OpenApiJson => {
  const { schemas } = (JSON.parse(json) as OpenApiJson).components
  const text = (name: string): string =>
    JSON.stringify(schemas[name]).replaceAll(/(#\/components\/schemas\/\w+?)Input"/g, '$1"')
  const duplicates = Object.keys(schemas).filter(
    (name) => `${name}Input` in schemas && text(name) === text(`${name}Input`),
  )
  const merged = JSON.parse(
    duplicates.reduce((all, name) => all.replaceAll(`schemas/${name}Input"`, `schemas/${name}"`), json),
  ) as OpenApiJson
  for (const name of duplicates) delete merged.components.schemas[`${name}Input`]
  return merged
}

/**
 * Schemas that stay in the document although no route refers to them. Events are such a case, because they
 * are JSON inside a text stream.
 */
const ALWAYS_KEPT_SCHEMAS = ['Event']

/** Removes the schemas that nothing refers to, directly or indirectly. */
const withoutUnused = <D extends Pick<OpenApiJson, 'components'>>(document: D): D => {
  const { schemas } = document.components
  const text = JSON.stringify(document)
  const used = Object.keys(schemas).filter(
    (name) => ALWAYS_KEPT_SCHEMAS.includes(name) || text.includes(`"#/components/schemas/${name}"`),
  )
  if (used.length === Object.keys(schemas).length) return document
  const left = Object.fromEntries(used.map((name) => [name, schemas[name]]))
  return withoutUnused({ ...document, components: { ...document.components, schemas: left } })
}
