import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import * as z from 'zod'
import { RELEASED_FIXTURES_DIR } from './unpack.ts'

type Operation = { readonly responses: Record<string, { content?: Record<string, { schema?: object }> }> }
type Document = {
  readonly paths: Record<string, Record<string, Operation>>
  readonly components: { readonly schemas: Record<string, object> }
}

/** Validators built from a release's openapi.json. */
export type ReleasedApiSchemas = {
  /** The paths that respond to GET with JSON. */
  readonly getPaths: readonly string[]
  /** Returns the success response schema of an operation, such as `get /api/v1/hosts/{name}`. */
  readonly responseSchema: (operation: string) => z.ZodType
  readonly schema: (name: string) => z.ZodType
}

const jsonOf = (operation: Operation | undefined): object | undefined =>
  Object.entries(operation?.responses ?? {}).find(([status]) => status.startsWith('2'))?.[1].content?.[
    'application/json'
  ]?.schema

/** Loads the openapi.json of a released commit. */
export const readReleasedApiSchemas = (commit: string): ReleasedApiSchemas => {
  const text = gunzipSync(readFileSync(join(RELEASED_FIXTURES_DIR, `openapi-${commit}.json.gz`))).toString()
  // zod compiles patterns without the `u` flag, so replace the Unicode classes.
  const plain = text
    .replaceAll('#/components/schemas/', '#/$defs/')
    .replaceAll(String.raw`\\p{L}\\p{N}`, 'A-Za-z0-9')
    .replaceAll(String.raw`\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}`, String.raw`\\x00-\\x1f`)
  const { paths, components } = JSON.parse(plain) as Document
  const compile = (schema: object): z.ZodType =>
    z.fromJSONSchema({ ...schema, $defs: components.schemas } as never)
  return {
    getPaths: Object.keys(paths).filter(
      (path) => path.startsWith('/api/') && jsonOf(paths[path]?.['get']) !== undefined,
    ),
    responseSchema: (operation) => {
      const [method = '', path = ''] = operation.split(' ')
      return compile(jsonOf(paths[path]?.[method]) ?? { not: {} })
    },
    schema: (name) => compile({ $ref: `#/$defs/${name}` }),
  }
}

export const schemaErrors = (schema: z.ZodType, text: string): string[] =>
  schema.safeParse(JSON.parse(text)).error?.issues.map(({ path, code }) => `${path.join('.')}: ${code}`) ?? []
