import { expect, it } from 'vitest'
import { parsePostgresUrl } from './parse-url.ts'

it.each([
  [
    'postgres://me:a%40b@db/fleet',
    { label: 'db:5432/fleet', user: 'me', password: 'a@b', sslMode: 'verify-full' },
  ],
  ['postgres://me:a,b@c@db/fleet', { host: 'db', password: 'a,b@c' }],
  [' postgresql://me@[::1]:6432/a%20b\n', { label: '[::1]:6432/a b', host: '::1', port: 6432, password: '' }],
  ['postgres://me@/fleet?host=/run/postgresql', { host: '/run/postgresql', user: 'me' }],
  ['postgres:///fleet?host=db&user=me&password=a+b', { host: 'db', user: 'me', password: 'a+b' }],
  ['postgres://me:x@db/fleet?sslmode=require&channel_binding=require', { sslMode: 'require' }],
  ['postgres://me:x@10.0.0.5/fleet', { sslMode: 'verify-full' }],
  ['postgres://me:x@127.0.0.1.example.org/fleet', { sslMode: 'verify-full' }],
  ['postgres://me:x@localhost/fleet?host=db', { sslMode: 'verify-full' }],
  ['postgres://me:x@localhost/fleet', { sslMode: 'prefer' }],
  ['postgres://me:x@127.0.0.1/fleet', { sslMode: 'prefer' }],
  ['postgres://me:x@[::1]/fleet', { sslMode: 'prefer' }],
  ['postgres://me:x@db/fleet?sslrootcert=system', { sslMode: 'verify-full', tls: {} }],
])('parses %j', (url, expected) => {
  expect(parsePostgresUrl(url)).toMatchObject(expected)
})

it.each([
  ['mysql://me:hunter2@db/fleet', "doesn't start with postgres://"],
  ['host=db password=hunter2', "doesn't start with postgres://"],
  ['postgres://me:12/hunter2@db/fleet', '%2F'],
  ['postgres://me:12?hunter2@db/fleet', '%3F'],
  ['postgres://me:hunter2#1@db/fleet', '%23'],
  ['postgres://me:hunter2%@db/fleet', 'invalid % escape'],
  ['postgres://me:hunter2/fleet', "can't be parsed"],
  ['postgres://me:hunter2@db', 'names no database'],
  ['postgres://me:hunter2@/fleet', 'has no host'],
  ['postgres://db/fleet?password=hunter2', 'has no user name'],
  ['postgres://me:hunter2@db:0/fleet', 'invalid port'],
  ['postgres://me:hunter2@a:5432,b:5432/fleet', 'several hosts'],
  ['postgres://me@db/fleet?password=a&hunter2', 'unknown parameter'],
  ['postgres://me:hunter2@db/fleet?sslmode=on', 'unknown sslmode'],
  ['postgres://me:hunter2@db/fleet?sslrootcert=/nonexistent/ca.crt', "can't read /nonexistent/ca.crt"],
  ['postgres://me:hunter2@db/fle\net', 'line break'],
])('refuses %j without showing the password', (url, problem) => {
  expect(() => parsePostgresUrl(url)).toThrow(problem)
  expect(() => parsePostgresUrl(url)).not.toThrow('hunter2')
})
