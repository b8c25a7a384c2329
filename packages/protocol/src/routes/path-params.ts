import type { RouteName, ROUTES } from './table.ts'

type ParamNames<P extends string> = P extends `${string}:${infer Name}/${infer Rest}`
  ? Name | ParamNames<`/${Rest}`>
  : P extends `${string}:${infer Name}`
    ? Name
    : never

/** The names of the `:name` parameters in a route's path. */
export type RouteParamNames<K extends RouteName> = ParamNames<(typeof ROUTES)[K]['path']>
