import { fillPath, type UrlParts } from './fill-path.ts'
import type { RouteInput } from './schemas.ts'
import { type RouteName, ROUTES } from './table.ts'

/** Builds the percent-encoded path and query for an API call. The caller sends the body separately. */
export const routeUrl = <K extends RouteName>(name: K, input: RouteInput<K>): string =>
  fillPath(ROUTES[name].path, input as UrlParts)
