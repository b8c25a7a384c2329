import type { Io } from './io.ts'

/** Replaces parts of an `Io`. Spreading it would freeze the terminal's size. */
export const overrideIo = (io: Io, parts: Partial<Io>): Io =>
  Object.create(io, Object.getOwnPropertyDescriptors(parts)) as Io
