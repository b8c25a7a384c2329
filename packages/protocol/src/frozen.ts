type Primitive = string | number | boolean | null | undefined

/** A deeply readonly JSON value. */
export type Frozen<T> = T extends Primitive
  ? T
  : T extends readonly (infer E)[]
    ? readonly Frozen<E>[]
    : { readonly [K in keyof T]: Frozen<T[K]> }
