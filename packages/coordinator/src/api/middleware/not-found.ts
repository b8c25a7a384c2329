import { DroverError, ROUTES } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { isPageNavigation, sendPageFile } from '../responses/web-page.ts'
import type { Api } from '../types.ts'

/**
 * Handles unmatched requests: serves the web page for its own paths, and distinguishes an unknown path from
 * an unsupported method.
 */
export const useNotFound = (app: Api, { assets }: Pick<Context, 'assets'>): void => {
  const patterns = Object.values(ROUTES).map((route) => patternOf(route.path))
  app.setNotFoundHandler((request, reply) => {
    if (isPageNavigation(request)) return sendPageFile(assets, reply)
    const path = request.url.split('?')[0] ?? ''
    const isRoute = patterns.some((pattern) => pattern.test(path))
    throw isRoute
      ? new DroverError('request.method', "this route doesn't support that method")
      : new DroverError('resource.unknown', 'there is no such route')
  })
}

/**
 * Converts a route path to a regular expression. Apart from `:name` parameters, paths contain only letters,
 * slashes and dots.
 */
const patternOf = (url: string): RegExp =>
  new RegExp(`^${url.replaceAll('.', String.raw`\.`).replaceAll(/:[a-z0-9]+/gi, '[^/]+')}$`)
