import { fillPath, type Parts } from './fill-path.ts'
import type { RouteAsk } from './shapes.ts'
import { type RouteName, ROUTES } from './table.ts'

/** Path and query of a call, percent-encoded; the body is the caller's. */
export const urlOf = <K extends RouteName>(name: K, ask: RouteAsk<K>): string =>
  fillPath(ROUTES[name].path, ask as Parts)
