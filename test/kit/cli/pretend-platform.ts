import { onTestFinished } from 'vitest'

/** Changes `process.platform` until the test ends. */
export const pretendPlatform = (platform: string): void => {
  const real = process.platform
  Object.defineProperty(process, 'platform', { value: platform })
  onTestFinished(() => void Object.defineProperty(process, 'platform', { value: real }))
}
