import { serializerCompiler } from 'fastify-type-provider-zod'
import * as z from 'zod'
import { type RouteName, ROUTES, SHAPES } from '@drover/protocol'
import type { AnswerForm } from '../api-levels/index.ts'
import { onceFor } from '../once-for.ts'

type AnyAnswer = { readonly answer?: z.ZodType; readonly params?: unknown; readonly query?: unknown }
type Write = (value: unknown) => string

/**
 * The lists that grow with the fleet, each with the item fields that stay the same object between responses,
 * such as a host's inventory.
 */
const LONG: { readonly [N in RouteName]?: readonly string[] } = {
  'cluster.list': ['spec', 'why'],
  'host.list': ['inventory', 'seenAt', 'firewall', 'etcd', 'k3s'],
  'run.list': ['orders'],
}

/**
 * Returns a function that validates and serialises one list item, or null if the route returns no list.
 * Validation takes several times as long as everything else, so long lists validate only their stored fields,
 * once; the rest comes from the same code as the fully validated single-item route. For a closed API level,
 * conversion replaces validation.
 */
export const itemWriter = (name: RouteName, { isCurrent, convertItem }: AnswerForm): Write | null => {
  const { answer }: AnyAnswer = SHAPES[name]
  const { method, path: url } = ROUTES[name]
  if (!(answer instanceof z.ZodArray)) return null
  const [{ element }, parts] = [answer, LONG[name]]
  if (!isCurrent) {
    const write: Write = (item) => JSON.stringify(convertItem(item))
    return parts === undefined ? write : (onceFor<object, string>(write) as Write)
  }
  const writerOf = (schema: unknown): Write => {
    const serialize = serializerCompiler({ schema: schema as z.ZodType, method, url }) as Write
    return (value) => serialize(convertItem(value))
  }
  if (parts === undefined || !(element instanceof z.ZodObject)) return writerOf(element)
  const write = writeInParts(
    new Map(parts.map((key) => [key, onceFor(writerOf(element.shape[key]))])),
    convertItem,
  )
  // An unchanged item is the same object, so its JSON can be cached.
  return onceFor<object, string>(write) as Write
}

const writeInParts =
  (parts: ReadonlyMap<string, (part: object) => string>, convert: AnswerForm['convertItem']): Write =>
  (item) => {
    const rest = { ...(item as Record<string, object | null | undefined>) }
    let texts = ''
    for (const [key, write] of parts) {
      const part = rest[key] ?? null
      texts += `,"${key}":${part === null ? 'null' : write(part)}`
      rest[key] = undefined
    }
    return `${JSON.stringify(convert(rest)).slice(0, -1)}${texts}}`
  }
