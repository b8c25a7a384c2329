import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { FALLBACK_ROUTE } from '@drover/protocol'

const TABLE = '/proc/net/route'
const HEADER = 'Iface\tDestination\tGateway\tFlags\tRefCnt\tUse\tMetric\tMask\tMTU\tWindow\tIRTT'

/** One line of /proc/net/route, with addresses in little-endian hex. */
export type SimRoute = {
  readonly iface: string
  readonly dst: string
  readonly mask: string
  readonly metric: number
}

const lineOf = ({ iface, dst, mask, metric }: SimRoute): string =>
  [iface, dst, '00000000', '0001', 0, 0, metric, mask, 0, 0, 0].join('\t')

const linesOf = (root: string): readonly string[] =>
  existsSync(`${root}${TABLE}`)
    ? readFileSync(`${root}${TABLE}`, 'utf8')
        .split('\n')
        .slice(1)
        .filter((line) => line !== '')
    : []

const write = (root: string, lines: readonly string[]): void =>
  writeFileSync(`${root}${TABLE}`, `${[HEADER, ...lines].join('\n')}\n`)

const without = (root: string, gone: (iface: string, metric: string) => boolean): readonly string[] =>
  linesOf(root).filter((line) => !gone(line.split('\t')[0] ?? '', line.split('\t')[6] ?? ''))

/** Adds a route to a fake host's routing table. */
export const addRoute = (root: string, route: SimRoute): void =>
  write(root, [...linesOf(root), lineOf(route)])

/** A default route that Drover didn't create. */
export const SYSTEM_DEFAULT_ROUTE: SimRoute = {
  iface: 'eth0',
  dst: '00000000',
  mask: '00000000',
  metric: 100,
}

/** Removes all routes of a link, as the kernel does when the link is deleted. */
export const dropRoutesOf = (root: string, link: string): void => {
  if (linesOf(root).some((line) => line.startsWith(`${link}\t`)))
    write(
      root,
      without(root, (iface) => iface === link),
    )
}

const SERVICE = { dst: '00002B0A', mask: '0000FFFF', metric: FALLBACK_ROUTE.metric } as const

/** Adds the route to the service CIDR, 10.43.0.0/16, on an interface. */
export const addServiceRoute = (root: string, iface: string): void =>
  write(root, [...without(root, isService), lineOf({ iface, ...SERVICE })])

/** Removes the route to the service CIDR. */
export const dropServiceRoute = (root: string): void => write(root, without(root, isService))

const isService = (iface: string, metric: string): boolean =>
  iface !== FALLBACK_ROUTE.link && metric === String(FALLBACK_ROUTE.metric)

/**
 * Simulates starting Drover's route unit. Returns false without changes if the host already has its own
 * default route.
 */
export const startRouteUnit = (root: string): boolean => {
  if (
    linesOf(root).some((line) => line.split('\t')[1] === '00000000' && !line.startsWith(FALLBACK_ROUTE.link))
  )
    return false
  mkdirSync(`${root}/sys/class/net/${FALLBACK_ROUTE.link}`, { recursive: true })
  dropRoutesOf(root, FALLBACK_ROUTE.link)
  addRoute(root, {
    iface: FALLBACK_ROUTE.link,
    dst: '00000000',
    mask: '00000000',
    metric: FALLBACK_ROUTE.metric,
  })
  addRoute(root, { iface: FALLBACK_ROUTE.link, dst: 'FE7100CB', mask: 'FEFFFFFF', metric: 0 })
  const [, iface = 'eth0'] =
    /^ExecStop=.* dev (\S+) metric/m.exec(readFileSync(`${root}${FALLBACK_ROUTE.unitFile}`, 'utf8')) ?? []
  addServiceRoute(root, iface)
  return true
}

/** Simulates stopping Drover's route unit. */
export const stopRouteUnit = (root: string): void => {
  rmSync(`${root}/sys/class/net/${FALLBACK_ROUTE.link}`, { recursive: true, force: true })
  dropRoutesOf(root, FALLBACK_ROUTE.link)
  dropServiceRoute(root)
}
