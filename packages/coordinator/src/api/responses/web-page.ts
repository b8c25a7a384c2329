import type { FastifyReply, FastifyRequest } from 'fastify'
import { DroverError } from '@drover/protocol'
import type { Assets } from '../../system/assets.ts'
import { sendCompressed } from './compression.ts'

const SECURITY_HEADERS = {
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'",
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
} as const

const MEDIA_TYPES: Readonly<Record<string, string>> = {
  html: 'text/html; charset=utf-8',
  js: 'text/javascript; charset=utf-8',
  css: 'text/css; charset=utf-8',
  svg: 'image/svg+xml',
}

/** Returns true if a browser is navigating to a URL of the web page. All such URLs get the same document. */
export const isPageNavigation = ({ method, url, headers }: FastifyRequest): boolean =>
  method === 'GET' &&
  headers.accept?.includes('text/html') === true &&
  /^\/(?:[ch]\/[^?]*|(?:rollouts|templates)(?:\/[^?]*)?|hosts|log|add|new|tokens|alerts|phone|sign-in)?(?:\?|$)/.test(
    url,
  )

/**
 * Sends a file of the web page. All files except index.html have a hash in their name, so they can be cached
 * forever.
 */
export const sendPageFile = (
  { page }: Assets,
  reply: FastifyReply,
  name = 'index.html',
): Promise<FastifyReply> => {
  const bytes = page.get(name)
  if (bytes === undefined)
    throw new DroverError(
      'resource.unknown',
      page.size === 0
        ? 'this coordinator has no web page: start it from its archive'
        : 'there is no such file',
    )
  const cache = name === 'index.html' ? 'no-cache' : 'max-age=31536000, immutable'
  const type = MEDIA_TYPES[name.slice(name.lastIndexOf('.') + 1)] ?? 'application/octet-stream'
  return sendCompressed(reply.headers({ ...SECURITY_HEADERS, 'cache-control': cache }).type(type), bytes)
}
