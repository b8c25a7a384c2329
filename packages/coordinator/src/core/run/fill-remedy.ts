type Names = { readonly RUN?: string; readonly CLUSTER?: string; readonly HOST?: string }

/** Puts names into the placeholders of an error's remedy, so that its commands work as printed. */
export const fillRemedy = (remedy: string, names: Names): string =>
  remedy.replaceAll(
    /\b(?:RUN|CLUSTER|HOST)\b/g,
    (placeholder) => names[placeholder as keyof Names] ?? placeholder,
  )
