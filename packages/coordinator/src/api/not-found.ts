import { DroverError, ROUTES } from '@drover/protocol'
import type { Context } from '../context.ts'
import { isForScreen, sendPageFile } from './page.ts'
import type { Api } from './types.ts'

/** Tells a path that no route has from a method that its route does not take; those of the web page get that. */
export const useNotFound = (app: Api, { assets }: Pick<Context, 'assets'>): void => {
  const patterns = Object.values(ROUTES).map((route) => patternOf(route.path))
  app.setNotFoundHandler((request, reply) => {
    if (isForScreen(request)) return sendPageFile(assets, reply)
    const path = request.url.split('?')[0] ?? ''
    const isRoute = patterns.some((pattern) => pattern.test(path))
    throw isRoute
      ? new DroverError('request.method', "this route doesn't support that method")
      : new DroverError('resource.unknown', 'there is no such route')
  })
}

/** Route paths hold letters, slashes and dots beside their `:name` places. */
const patternOf = (url: string): RegExp =>
  new RegExp(`^${url.replaceAll('.', String.raw`\.`).replaceAll(/:[a-z0-9]+/gi, '[^/]+')}$`)
