import type { RouteName, ROUTES } from './table.ts'

type Places<P extends string> = P extends `${string}:${infer Name}/${infer Rest}`
  ? Name | Places<`/${Rest}`>
  : P extends `${string}:${infer Name}`
    ? Name
    : never

/** The names of the `:name` parameters in a route's path. */
export type RoutePlaces<K extends RouteName> = Places<(typeof ROUTES)[K]['path']>
