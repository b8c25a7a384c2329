import { serializerCompiler } from 'fastify-type-provider-zod'
import * as z from 'zod'
import { type RouteName, ROUTES, SHAPES } from '@drover/protocol'
import type { AnswerForm } from '../api-levels/index.ts'
import { onceFor } from '../once-for.ts'

type AnyAnswer = { readonly answer?: z.ZodType; readonly params?: unknown; readonly query?: unknown }
type Write = (value: unknown) => string

/**
 * The lists that are as long as a site is large, and what is the same object in their items from one answer
 * to the next, such as a host's inventory.
 */
const LONG: { readonly [N in RouteName]?: readonly string[] } = {
  'cluster.list': ['spec', 'why'],
  'host.list': ['inventory', 'seenAt', 'firewall', 'etcd', 'k3s'],
  'run.list': ['orders'],
}

/**
 * How one item of a route's list is checked and written; null where the route answers with no list. To check
 * each item takes several times as long as all else. In long lists only those parts are checked that were
 * stored, and once: the rest was just made by the code that makes the answer of the route for one, where all
 * of it is checked. For a closed API level, the conversion takes the place of the check.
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
  // as long as nothing of an item changes, it is the same object as a whole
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
