import type { FastifyInstance } from 'fastify'
import { DroverError, parseStrictJson, STRICT_JSON_LIMITS } from '@drover/protocol'
import { decodeText, fromUtf8 } from '@drover/protocol/node'

const LIMITS = { ...STRICT_JSON_LIMITS, string: 300_000 }
/**
 * JSON limits for routes that take a spec. String length is left to the route's schema, whose error can name
 * the spec or file that is too long.
 */
const SPEC_LIMITS = { ...STRICT_JSON_LIMITS, string: Infinity }
const YAML_MEDIA_TYPE = /^(?:application|text)\/(?:x-)?yaml(?: ?; ?charset="?utf-8"?)?$/i
const JSON_MEDIA_TYPE = /^application\/json(?: ?; ?charset="?utf-8"?)?$/i

/**
 * Replaces Fastify's JSON parser with a strict one: UTF-8 and safe integers only, and no duplicate keys,
 * `__proto__` or BOM. Routes that take a spec also accept raw YAML.
 */
export const useStrictJson = (app: FastifyInstance): void => {
  app.removeAllContentTypeParsers()
  app.addContentTypeParser('application/json', { parseAs: 'buffer' }, (request, body, done) => {
    if (!JSON_MEDIA_TYPE.test(request.headers['content-type'] ?? ''))
      return done(new DroverError('request.media', 'the body must be application/json in UTF-8'))
    const text = fromUtf8(body as Buffer)
    const limits = request.routeOptions.config.route?.takesSpec === true ? SPEC_LIMITS : LIMITS
    const read = text === null ? { ok: false as const, reason: 'not UTF-8' } : parseStrictJson(text, limits)
    if (read.ok) done(null, read.value)
    else done(new DroverError('request.json', `the body isn't strict JSON: ${read.reason}`))
  })
  app.addContentTypeParser(YAML_MEDIA_TYPE, { parseAs: 'buffer' }, (request, body, done) => {
    if (request.routeOptions.config.route?.takesSpec !== true)
      return done(new DroverError('request.media', 'the body must be application/json in UTF-8'))
    let spec: string
    try {
      spec = decodeText(body as Buffer, 'the spec')
    } catch (error) {
      return done(error as DroverError)
    }
    done(null, { spec })
  })
}
