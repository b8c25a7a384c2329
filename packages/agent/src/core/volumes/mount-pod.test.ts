import { expect, it } from 'vitest'
import { pauseImageIn } from './mount-pod.ts'

it.each([
  ['  sandbox_image = "mirror.test/pause:3.6"\n', 'mirror.test/pause:3.6'],
  [`  sandboxer = 'podsandbox'\n  sandbox = "mirror.test/pause:3.10"\n`, 'mirror.test/pause:3.10'],
])("the mount pod takes the sandboxes' image from %j", (settings, image) => {
  expect(pauseImageIn(`version = 3\n${settings}`)).toBe(image)
})
