import {
  ClusterSpecSchema,
  DROVER_LAYOUT,
  K3S_LAYOUT,
  TO_AGENT_SCHEMAS,
  TO_COORDINATOR_SCHEMAS,
} from '@drover/protocol'
import { CLOSE_CODES, FRAME_MAGIC, HANDSHAKE_MAGIC, SUBPROTOCOL } from '@drover/protocol/wire'
import { describe, expect, it } from 'vitest'
import * as z from 'zod'
import { inlineCodeOf, readPage } from './pages.ts'

type Schema = {
  readonly properties?: Record<string, Schema>
  readonly items?: Schema
  readonly additionalProperties?: Schema | boolean
  readonly anyOf?: readonly Schema[]
  readonly $defs?: Record<string, Schema>
}

/**
 * Lists the leaf fields of a JSON schema as dotted paths, with `[]` after arrays. For a union, lists both the
 * field and its nested fields.
 */
const leavesOf = (schema: Schema, path = ''): readonly string[] => {
  const named = schema.anyOf?.find((one) => one.properties !== undefined)
  if (named !== undefined) return [path, ...leavesOf(named, path)]
  if (schema.properties !== undefined)
    return Object.entries(schema.properties).flatMap(([name, inner]) =>
      leavesOf(inner, path === '' ? name : `${path}.${name}`),
    )
  const entry = schema.additionalProperties
  if (typeof entry === 'object' && entry.properties !== undefined && path === 'nodes')
    return leavesOf(entry, `${path}.NAME`)
  return schema.items?.properties === undefined ? [path] : leavesOf(schema.items, `${path}[]`)
}

/** Returns the field names in the first column of a page's tables. */
const fieldsOf = (path: string): readonly string[] =>
  [...readPage(path).text.matchAll(/^\| `([^|]+)` \|/gm)].flatMap(([, cell = '']) => cell.split('`, `'))

describe('reference docs', () => {
  it('the spec reference lists exactly the fields of the schema', () => {
    // Read the spec's schema from `$defs`. Zod puts a schema that has an ID there, and the root only refers
    // to it.
    const root = z.toJSONSchema(ClusterSpecSchema, { io: 'input' }) as Schema
    const schema = root.$defs?.['ClusterSpec'] ?? root
    expect(fieldsOf('docs/reference/spec.md').toSorted()).toEqual([...leavesOf(schema)].toSorted())
  })

  it('the files reference lists the paths that Drover and k3s use on a host', () => {
    const text = readPage('docs/reference/files.md').text
    const own = Object.values(DROVER_LAYOUT)
    const k3s = [
      K3S_LAYOUT.binary,
      K3S_LAYOUT.dropIn,
      K3S_LAYOUT.serverToken,
      K3S_LAYOUT.agentToken,
      K3S_LAYOUT.data,
    ]
    expect([...own, ...k3s].filter((path) => !text.includes(path))).toEqual([])
  })

  it('the wire protocol reference lists every message type, close code and magic prefix', () => {
    const page = readPage('docs/reference/wire.md')
    const codes = new Set(inlineCodeOf(page))
    const wanted = [
      ...Object.keys(TO_AGENT_SCHEMAS),
      ...Object.keys(TO_COORDINATOR_SCHEMAS),
      ...Object.values(HANDSHAKE_MAGIC),
      FRAME_MAGIC,
      SUBPROTOCOL,
    ]
    expect(wanted.filter((name) => !codes.has(name))).toEqual([])
    expect(Object.values(CLOSE_CODES).filter((code) => !page.text.includes(String(code)))).toEqual([])
  })
})
