import { createHmac, hkdfSync } from 'node:crypto'
import type { FastifyReply } from 'fastify'
import { DroverError, type HostsQuery, NEXT_CURSOR_HEADER } from '@drover/protocol'
import { equalBytes, utf8 } from '@drover/protocol/node'
import type { Context } from '../../fleet/context.ts'

type Deps = Pick<Context, 'keys' | 'wallTime'>
type Named = { readonly name: string }

type ListRequest<T> = {
  readonly query: HostsQuery
  readonly reply: FastifyReply
  /** The rows that match the other filters. */
  readonly rows: readonly T[]
  readonly isHealthy: (row: T) => boolean
}

/** Cursors expire, because pages read further apart wouldn't describe the same state of the fleet. */
const CURSOR_LIFETIME_MS = 900_000
const DEFAULT_PAGE_SIZE = 100

/** Binds a position to its list, filters and time, so that the coordinator needn't store cursors. */
const cursorOf = <T>(
  { keys }: Deps,
  { query, reply }: ListRequest<T>,
  [at, after]: readonly [string, string],
): string => {
  const key = new Uint8Array(hkdfSync('sha256', keys.kek, new Uint8Array(), 'drover-list-cursor-1', 32))
  const list = [reply.request.routeOptions.url, query.name, query.cluster, query.selector, query.health]
  return `${at}.${createHmac('sha256', key)
    .update(JSON.stringify([list, at, after]))
    .digest('base64url')}.${after}`
}

/** Returns the name after which the page begins. */
const positionOf = <T>(context: Deps, request: ListRequest<T>): string => {
  const { cursor } = request.query
  if (cursor === undefined) return ''
  const [, at = '', after = ''] = /^(\d+)\.[^.]+\.(.+)$/.exec(cursor) ?? []
  if (!equalBytes(utf8(cursor), utf8(cursorOf(context, request, [at, after]))))
    throw new DroverError('list.cursor', "the cursor isn't from this list, or the filters have changed")
  if (context.wallTime() - Number(at) > CURSOR_LIFETIME_MS)
    throw new DroverError('list.cursor', 'the cursor is older than 15 minutes')
  return after
}

const filterByHealth = <T>({ query: { health }, rows, isHealthy }: ListRequest<T>): readonly T[] =>
  health === undefined ? rows : rows.filter((row) => isHealthy(row) === (health === 'healthy'))

/**
 * Returns the rows of a response, and sets the header with the next cursor. Rows are sorted by name and each
 * page continues after the previous page's last name. No row is therefore listed twice, even if rows are
 * added or removed between requests.
 */
export const selectPage = <T extends Named>(context: Deps, request: ListRequest<T>): readonly T[] => {
  const { limit, pageSize, cursor } = request.query
  if (pageSize === undefined && cursor === undefined)
    return filterByHealth(request).slice(0, Number(limit ?? Infinity))
  if (limit !== undefined)
    throw new DroverError('request.invalid', 'use either limit, or pageSize and cursor')
  const after = positionOf(context, request)
  const size = Number(pageSize ?? DEFAULT_PAGE_SIZE)
  const found = filterByHealth(request)
    .filter(({ name }) => name > after)
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
  if (found.length > size) {
    const position = [String(context.wallTime()), found[size - 1]?.name ?? ''] as const
    void request.reply.header(NEXT_CURSOR_HEADER, cursorOf(context, request, position))
  }
  return found.slice(0, size)
}

/** Returns the names in the filter `name`, or undefined without one. */
export const namesIn = ({ name }: HostsQuery): readonly string[] | undefined =>
  name === undefined ? undefined : [...new Set(name.split(','))]
