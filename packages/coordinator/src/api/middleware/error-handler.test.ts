import { fastify } from 'fastify'
import { describe, expect, it } from 'vitest'
import { DroverError, ERRORS } from '@drover/protocol'
import { createMemoryLog } from '@drover/test/kit/coordinator/memory-log.ts'
import { SpecValidationError, UNDECLARED_ERROR_MESSAGE, useErrorHandler } from './error-handler.ts'

const responseTo = async (
  thrown: unknown,
): Promise<{ status: number; json: Record<string, unknown>; text: string; logged: number }> => {
  const app = fastify()
  const { log, lines } = createMemoryLog()
  useErrorHandler(app, log)
  app.get('/', () => {
    throw thrown
  })
  const answer = await app.inject('/')
  return {
    status: answer.statusCode,
    json: JSON.parse(answer.body) as Record<string, unknown>,
    text: answer.body,
    logged: lines.length,
  }
}
const coded = (code: string): Error => Object.assign(new Error('/var/lib/secret-place: no'), { code })

describe('error handler', () => {
  it.each(['SQLITE_FULL', 'SQLITE_IOERR_WRITE', 'SQLITE_READONLY', 'ENOSPC', 'EDQUOT'])(
    'the error handler reports %s as a full disk, with 503 and a suggested fix',
    async (code) => {
      const { status, json, logged } = await responseTo(coded(code))
      expect([status, json['code'], json['remedy'], logged]).toEqual([
        503,
        'storage.full',
        ERRORS['storage.full'].remedy,
        1,
      ])
    },
  )

  it.each([
    new TypeError('x is not a function'),
    coded('EACCES'),
    'only text',
    { code: 7 },
    Object.assign(new Error('no'), { code: undefined }),
  ])(
    'the error handler logs an unexpected error and hides its details from the client: %s',
    async (thrown) => {
      const { status, json, text, logged } = await responseTo(thrown)
      expect([status, json['code'], logged]).toEqual([500, 'internal', 1])
      expect(text).not.toMatch(/function|secret-place|only text|\.ts/)
    },
  )

  it('a known error gets its HTTP status, and an invalid spec also its list of validation errors', async () => {
    const fault = { path: 'k3s.version', line: 2, column: 3, value: 'latest', reason: 'no', nearest: null }
    const { status, json, logged } = await responseTo(new SpecValidationError([fault]))
    expect([status, json['code'], json['message'], json['faults'], logged]).toEqual([
      422,
      'spec.invalid',
      'the spec has 1 error',
      [fault],
      0,
    ])
    expect((await responseTo(new DroverError('run.not-open', 'no'))).status).toBe(409)
  })

  it("the error handler logs an error whose code the route doesn't declare", async () => {
    const app = fastify()
    const { log, lines } = createMemoryLog()
    useErrorHandler(app, log)
    const refuse = (): never => {
      throw new DroverError('run.not-open', 'no')
    }
    app.get('/declared', { config: { errors: ['run.not-open'] } }, refuse)
    app.get('/undeclared', { config: { errors: ['internal'] } }, refuse)
    for (const url of ['/declared', '/undeclared']) expect((await app.inject(url)).statusCode).toBe(409)
    expect(lines.map(({ fields, sentence }) => [fields.route, fields.code, sentence])).toEqual([
      ['/undeclared', 'run.not-open', UNDECLARED_ERROR_MESSAGE],
    ])
  })
})
