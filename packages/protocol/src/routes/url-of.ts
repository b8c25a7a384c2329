import { fillPath, type Parts } from './fill-path.ts'
import type { RouteAsk } from './shapes.ts'
import { type RouteName, ROUTES } from './table.ts'

/** Builds the percent-encoded path and query for an API call. The caller sends the body separately. */
export const urlOf = <K extends RouteName>(name: K, ask: RouteAsk<K>): string =>
  fillPath(ROUTES[name].path, ask as Parts)
