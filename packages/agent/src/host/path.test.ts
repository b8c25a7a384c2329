import { describe, expect, it } from 'vitest'
import { absolutePath, below, folderOf } from './path.ts'

describe('absolutePath', () => {
  it.each(['', 'etc', './etc', '/etc/../shadow', '/etc//x', '/etc/', '/etc/./x', '/a\0b'])(
    'rejects the path %j',
    (text) => {
      expect(() => absolutePath(text)).toThrow(RangeError)
    },
  )

  it('joins names onto a valid path and finds its parent folder', () => {
    expect(below(absolutePath('/'), 'etc', 'hosts')).toBe('/etc/hosts')
    expect(() => below(absolutePath('/etc'), '..')).toThrow(RangeError)
    expect(folderOf(absolutePath('/etc/hosts'))).toBe('/etc')
    expect(folderOf(absolutePath('/etc'))).toBe('/')
  })
})
