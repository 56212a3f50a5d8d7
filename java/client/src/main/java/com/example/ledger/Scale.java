package com.example.ledger;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Sets the decimals of a BigDecimal. An integer holds the unscaled value: at the scale 2, 1025 means 10.25. */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.RECORD_COMPONENT, ElementType.PARAMETER, ElementType.FIELD, ElementType.METHOD})
public @interface Scale {
    /** {@return the number of decimals, from 0 to 18} */
    int value();
}
