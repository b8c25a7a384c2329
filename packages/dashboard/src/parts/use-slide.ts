import { useLayoutEffect, useRef } from 'preact/hooks'

const SLIDE_DURATION_MS = 120

/**
 * Returns a ref for an element whose buttons slide to their new positions when `cause` changes. Respects
 * prefers-reduced-motion.
 */
export const useSlide = (cause: unknown) => {
  const [parent, places] = [useRef<HTMLDivElement>(null), useRef(new WeakMap<Element, number>()).current]
  useLayoutEffect(() => {
    const mayMove = !matchMedia('(prefers-reduced-motion: reduce)').matches
    for (const child of parent.current?.querySelectorAll('button') ?? []) {
      const by = (places.get(child) ?? child.offsetLeft) - child.offsetLeft
      places.set(child, child.offsetLeft)
      if (by !== 0 && mayMove) child.animate({ translate: [`${String(by)}px`, '0'] }, SLIDE_DURATION_MS)
    }
  }, [cause])
  return parent
}
