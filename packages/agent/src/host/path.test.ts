import { describe, expect, it } from 'vitest'
import { absolutePath, joinPath, parentFolderOf } from './path.ts'

describe('absolutePath', () => {
  it.each(['', 'etc', './etc', '/etc/../shadow', '/etc//x', '/etc/', '/etc/./x', '/a\0b'])(
    'absolutePath throws for the relative or unnormalized path %j',
    (text) => {
      expect(() => absolutePath(text)).toThrow(RangeError)
    },
  )

  it('joins names onto a valid path and finds its parent folder', () => {
    expect(joinPath(absolutePath('/'), 'etc', 'hosts')).toBe('/etc/hosts')
    expect(() => joinPath(absolutePath('/etc'), '..')).toThrow(RangeError)
    expect(parentFolderOf(absolutePath('/etc/hosts'))).toBe('/etc')
    expect(parentFolderOf(absolutePath('/etc'))).toBe('/')
  })
})
