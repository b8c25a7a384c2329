import { serializerCompiler } from 'fastify-type-provider-zod'
import * as z from 'zod'
import { type Route, type RouteName, ROUTES } from '@drover/protocol'
import type { ResponseFormat } from '../levels/index.ts'
import { memoizeByIdentity } from '../../system/memoize.ts'

type Serialize = (value: unknown) => string

/**
 * The item fields whose JSON is cached, for each list route that grows with the number of hosts. These
 * fields, such as a host's inventory, remain the same object between responses.
 */
const CACHED_ITEM_FIELDS: { readonly [N in RouteName]?: readonly string[] } = {
  'cluster.list': ['spec', 'why'],
  'host.list': ['inventory', 'seenAt', 'firewall', 'etcd', 'k3s'],
  'run.list': ['orders'],
}

/**
 * Returns a function that validates and serialises one list item, or null if the route returns no list. For
 * an older API level, items are converted instead of validated.
 *
 * Validation is by far the slowest part, so routes in `CACHED_ITEM_FIELDS` validate only those fields, once
 * per object. Their other fields are built by the same code as in the single-item route, which is fully
 * validated.
 */
export const createListItemSerializer = (
  name: RouteName,
  { isCurrent, convertItem }: ResponseFormat,
): Serialize | null => {
  const { method, path: url, response }: Route = ROUTES[name]
  if (!(response instanceof z.ZodArray)) return null
  const [{ element }, parts] = [response, CACHED_ITEM_FIELDS[name]]
  if (!isCurrent) {
    const write: Serialize = (item) => JSON.stringify(convertItem(item))
    return parts === undefined ? write : (memoizeByIdentity<object, string>(write) as Serialize)
  }
  const serializerOf = (schema: unknown): Serialize => {
    const serialize = serializerCompiler({ schema: schema as z.ZodType, method, url }) as Serialize
    return (value) => serialize(convertItem(value))
  }
  if (parts === undefined || !(element instanceof z.ZodObject)) return serializerOf(element)
  const write = serializeByField(
    new Map(parts.map((key) => [key, memoizeByIdentity(serializerOf(element.shape[key]))])),
    convertItem,
  )
  // An unchanged item is the same object, so its JSON can be cached.
  return memoizeByIdentity<object, string>(write) as Serialize
}

const serializeByField =
  (parts: ReadonlyMap<string, (part: object) => string>, convert: ResponseFormat['convertItem']): Serialize =>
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
