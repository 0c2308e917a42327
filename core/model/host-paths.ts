const systemPath =
  /^\/$|^\/(dev|proc|sys|run|var\/run|lib\/modules|var\/lib\/docker|etc\/(localtime|timezone))(\/|$)|\.sock$/

/** Every node has its own of these, and they hold no data of a stack. */
export const isSystemPath = (path: string): boolean => systemPath.test(path)
